#include <caf/io/network/default_multiplexer.hpp>
#include <doctest/doctest.h>
#include <future>
#include <linux/filter.h>
#include <optional>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>
#include <vector>

#include "runtime/net/dial.hpp"
#include "runtime/net/retransmission_limit.hpp"

namespace retransmission_limit_test {

using namespace cafmq;
using namespace std::chrono_literals;
namespace network = caf::io::network;

namespace {

/// As in a partition, all that arrives for the socket is dropped without a word.
void drop_packets(int socket) {
  sock_filter drop{BPF_RET | BPF_K, 0, 0, 0};
  const sock_fprog program{1, &drop};
  REQUIRE(::setsockopt(socket, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) == 0);
}

void pass_packets(int socket) {
  const int unused = 0;
  REQUIRE(::setsockopt(socket, SOL_SOCKET, SO_DETACH_FILTER, &unused, sizeof unused) == 0);
}

bool is_readable(int socket, std::chrono::milliseconds within) {
  pollfd entry{socket, POLLIN, 0};
  return ::poll(&entry, 1, static_cast<int>(within.count())) == 1;
}

struct loopback {
  ~loopback() {
    for (const int one : {listener, sender, receiver})
      ::close(one);
  }

  void connect() {
    sender = *dial(address, 3s);
    receiver = ::accept(listener, nullptr, nullptr);
  }

  int listener = *network::new_tcp_acceptor_impl(0, "127.0.0.1", true);
  host_port address{"127.0.0.1", *network::local_port_of_fd(listener)};
  int sender = -1;
  int receiver = -1;
};

} // namespace

TEST_CASE("retransmission_limit: data arrives within 2 s of a partition's end") {
  loopback by_kernel, by_pacer, frozen;
  for (auto* one : {&by_kernel, &by_pacer, &frozen})
    one->connect();
  std::vector<loopback*> cut{&by_pacer};
  if (limit_retransmission_interval(by_kernel.sender, 1min)) cut.push_back(&by_kernel);
  const retransmission_pacer pacer{by_pacer.sender, 1min}, of_frozen{frozen.sender, 1min};
  const std::vector<char> block(65'536);
  while (::send(frozen.sender, block.data(), block.size(), MSG_NOSIGNAL) > 0) {
  }
  for (const auto* one : cut) {
    drop_packets(one->receiver);
    REQUIRE(::send(one->sender, "x", 1, MSG_NOSIGNAL) == 1);
  }
  // By itself, TCP retransmits after about 6.5 s, and then after 13 s.
  REQUIRE_FALSE(is_readable(by_pacer.receiver, 7'500ms));
  for (const auto* one : cut)
    pass_packets(one->receiver);
  for (const auto* one : cut)
    CHECK(is_readable(one->receiver, 2s));
  CHECK_FALSE(is_readable(frozen.sender, 0ms)); // it has no error
}

TEST_CASE_FIXTURE(loopback, "dial: it connects within half a second of a partition's end") {
  drop_packets(listener);
  auto dialed = std::async(std::launch::async, [this] { return dial(address, 1'900ms); });
  REQUIRE_FALSE(is_readable(listener, 1'200ms)); // TCP's next SYN is due after 2 s or 3 s
  pass_packets(listener);
  const auto socket = dialed.get();
  REQUIRE(socket);
  sender = *socket;
}

} // namespace retransmission_limit_test
