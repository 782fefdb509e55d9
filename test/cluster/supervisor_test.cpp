// What a node tells the supervisor that has started it, such as systemd.

#include <cstring>
#include <doctest/doctest.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "support/child_process.hpp"
#include "support/places.hpp"

namespace supervisor_test {

using namespace std::chrono_literals;

namespace {

/// The socket at which a supervisor hears its processes.
class supervisor {
public:
  explicit supervisor(const std::string& path) : socket_(::socket(AF_UNIX, SOCK_DGRAM, 0)) {
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    REQUIRE(path.size() < sizeof address.sun_path);
    std::memcpy(address.sun_path, path.data(), path.size());
    REQUIRE(::bind(socket_, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0);
  }
  ~supervisor() { ::close(socket_); }

  /// The next notice; empty when none comes in time.
  std::string hear() const {
    pollfd entry{socket_, POLLIN, 0};
    char text[256];
    if (::poll(&entry, 1, 30'000) != 1) return {};
    const auto size = ::recv(socket_, text, sizeof text, 0);
    return {text, static_cast<std::size_t>(size < 0 ? 0 : size)};
  }

private:
  int socket_;
};

} // namespace

TEST_CASE("node: its supervisor hears when it serves, and when it stops") {
  cafmq::test::temporary_directory directory;
  const supervisor above{directory / "notices"};
  cafmq::test::child_process node{{"/usr/bin/env", "NOTIFY_SOCKET=" + (directory / "notices"),
                                   cafmq::test::program, "standalone", "--memory", "--set",
                                   "namesrv.listenPort=0", "--set", "broker.listenPort=0", "--set",
                                   "console.listenPort=0"}};
  CHECK(above.hear() == "READY=1");
  CHECK(node.read_until("ready", 1s)); // it had said so before
  node.signal(SIGTERM);
  CHECK(above.hear() == "STOPPING=1");
  CHECK(node.wait(30s) == 0);
}

} // namespace supervisor_test
