#include <algorithm>
#include <arpa/inet.h>
#include <atomic>
#include <caf/actor_cast.hpp>
#include <caf/atom.hpp>
#include <caf/exit_reason.hpp>
#include <caf/io/basp_broker.hpp>
#include <caf/io/middleman.hpp>
#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>
#include <doctest/doctest.h>
#include <fcntl.h>
#include <future>
#include <memory>
#include <netinet/in.h>
#include <string>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>
#include <utility>
#include <vector>

#include "actors/support/log.hpp"
#include "runtime/net/connector_actor.hpp"
#include "runtime/net/file_limit.hpp"
#include "runtime/net/publish.hpp"
#include "runtime/net/shared_port.hpp"
#include "runtime/system/actor_system.hpp"
#include "support/fake_broker.hpp"

namespace cafmq::test::link_doorman_test {
namespace {

/// Lowers the limit of open files for as long as it lives.
class file_limit {
public:
  explicit file_limit(rlim_t files) {
    REQUIRE(::getrlimit(RLIMIT_NOFILE, &before_) == 0);
    const rlimit lower{files, before_.rlim_max};
    REQUIRE(::setrlimit(RLIMIT_NOFILE, &lower) == 0);
  }
  ~file_limit() { ::setrlimit(RLIMIT_NOFILE, &before_); }

private:
  rlimit before_{};
};

class open_file {
public:
  explicit open_file(int fd) : fd_(fd) {}
  open_file(open_file&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  ~open_file() {
    if (fd_ >= 0) ::close(fd_);
  }
  int fd() const { return fd_; }

private:
  int fd_;
};

open_file new_socket() { return open_file{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)}; }

/// Connects, and says this.
void greet(const open_file& socket, std::uint16_t port, char first) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  address.sin_port = htons(port);
  REQUIRE(::connect(socket.fd(), reinterpret_cast<sockaddr*>(&address), sizeof address) == 0);
  REQUIRE(::send(socket.fd(), &first, 1, MSG_NOSIGNAL) == 1);
}

/// Whether the server answers a native client; false: it closed the connection.
bool is_served(const open_file& socket, std::uint16_t port) {
  greet(socket, port, native_link_mark);
  char first = 0;
  return ::recv(socket.fd(), &first, 1, 0) == 1;
}

/// The sink may change only while no actor system runs.
struct refusal_count {
  std::atomic<int> lines{0};

  refusal_count() {
    log::set_sink([this](const log::line& line) { lines += line.event == "connections-refused"; });
  }
  ~refusal_count() { log::set_sink({}); }
};

struct published_broker : refusal_count {
  owned_actor_system system = make_actor_system({.scheduler_threads = 1});
  broker_handle broker = spawn_fake_broker(*system, std::make_shared<fake_broker_script>());
  caf::expected<std::uint16_t> port = publish(*system, broker, "127.0.0.1", 0);

  published_broker() { REQUIRE(port); }
  ~published_broker() { caf::anon_send_exit(broker, caf::exit_reason::user_shutdown); }
};

/// A node that connects and leaves.
void visit_port(std::uint16_t port) {
  auto client = make_actor_system({.scheduler_threads = 1});
  const visit here;
  const auto connector =
    *spawn_native_connector(*client, {.connect_timeout = std::chrono::seconds{3}});
  bool is_linked = false;
  caf::scoped_actor {
    *client
    } -> request(connector, caf::infinite, connect_broker{"127.0.0.1:" + std::to_string(port)})
      .receive([&](const broker_link&) { is_linked = true; }, [](const caf::error&) {});
  REQUIRE(is_linked);
  caf::anon_send_exit(connector, caf::exit_reason::user_shutdown);
}

/// How many nodes CAF keeps an actor for, told by the thread of the sockets.
std::size_t nodes_remembered(caf::actor_system& system) {
  std::promise<std::size_t> told;
  auto basp = system.middleman().named_broker<caf::io::basp_broker>(caf::atom("BASP"));
  system.middleman().backend().post([&] {
    auto* inside = caf::actor_cast<caf::abstract_actor*>(basp);
    told.set_value(dynamic_cast<caf::io::basp_broker&>(*inside).spawn_servers.size());
  });
  return told.get_future().get();
}

} // namespace

TEST_CASE_FIXTURE(published_broker, "M18 a port forgets the nodes that have left") {
  constexpr std::size_t visits = 150, kept_at_most = 80;
  for (std::size_t i = 0; i < visits; ++i)
    visit_port(*port);
  CHECK(nodes_remembered(*system) > 0);
  CHECK(nodes_remembered(*system) < kept_at_most);
}

TEST_CASE_FIXTURE(published_broker, "link_doorman: clients that speak another protocol are told "
                                    "apart by their first byte") {
  std::promise<int> taken;
  const auto shared =
    publish(*system, broker, "127.0.0.1", 0, {[&](int socket) { taken.set_value(socket); }, {}});
  REQUIRE(shared);
  const auto foreign = new_socket(), native = new_socket(), lost = new_socket();
  greet(foreign, *shared, '\0');
  const open_file server{taken.get_future().get()};
  char first = 'x';
  CHECK(::recv(server.fd(), &first, 1, 0) == 1); // nothing of it is taken off
  CHECK(first == '\0');
  CHECK(is_served(native, *shared));
  greet(lost, *port, '\0'); // nobody is there for it
  CHECK(::recv(lost.fd(), &first, 1, 0) <= 0);
}

TEST_CASE_FIXTURE(published_broker,
                  "M18 a port that is closed as soon as it is open leaves nothing") {
  auto& backend = system->middleman().backend();
  const auto first_free = new_socket().fd();
  std::promise<void> both_sent;
  backend.post([sent = both_sent.get_future().share()] { sent.wait(); });
  const auto opened = publish(*system, broker, "127.0.0.1", 0);
  REQUIRE(opened);
  caf::anon_send(system->middleman().named_broker<caf::io::basp_broker>(caf::atom("BASP")),
                 caf::unpublish_atom_v, caf::actor_cast<caf::actor_addr>(broker), *opened);
  both_sent.set_value();
  for (int turn = 0; turn < 4; ++turn) {
    std::promise<void> over;
    backend.post([&] { over.set_value(); });
    over.get_future().wait();
  }
  CHECK(new_socket().fd() == first_free);
}

TEST_CASE_FIXTURE(published_broker,
                  "M17 a port refuses clients before the files of the process run "
                  "out, says so once, and goes on") {
  std::vector<open_file> clients;
  clients.push_back(new_socket());
  const auto in_use = static_cast<rlim_t>(clients.back().fd());
  const file_limit limit{(in_use + 20) * 4 / 3};
  CHECK(is_served(clients.back(), *port));
  int refused = 0;
  while (refused < 5) {
    REQUIRE(clients.size() < 100);
    clients.push_back(new_socket());
    REQUIRE(clients.back().fd() >= 0);
    refused += !is_served(clients.back(), *port);
    if (refused > 0) clients.pop_back();
  }
  CHECK(clients.size() > 5);
  CHECK(lines == 1);
  while (clients.size() > 1)
    clients.pop_back();
  bool served = false;
  for (int i = 0; i < 1'000 && !served; ++i) // until the server has closed its ends
    served = is_served(new_socket(), *port);
  CHECK(served);
}

TEST_CASE_FIXTURE(published_broker, "M17 a port refuses clients also when no file is left at all") {
  auto client = new_socket();
  const file_limit limit{static_cast<rlim_t>(client.fd()) + 20};
  std::vector<open_file> others;
  do
    others.emplace_back(::open("/dev/null", O_RDONLY | O_CLOEXEC));
  while (others.back().fd() >= 0);
  CHECK_FALSE(is_served(client, *port));
  CHECK(lines == 1);
}

} // namespace cafmq::test::link_doorman_test
