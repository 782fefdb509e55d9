#include <arpa/inet.h>
#include <doctest/doctest.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>
#include <utility>

#include "runtime/testing/scenario/real/link_relay.hpp"

namespace link_relay_test {

using namespace cafmq::scenario;

namespace {

constexpr int limit_ms = 5'000;
/// Long enough for a relay to pass something on, if it were to.
constexpr int silence_ms = 30;

/// A socket with what the tests do to it.
struct test_socket {
  explicit test_socket(int number) : fd(number) { REQUIRE(fd >= 0); }
  test_socket(test_socket&& other) noexcept : fd(std::exchange(other.fd, -1)) {}
  ~test_socket() { close(); }
  void close() {
    if (fd >= 0) ::close(std::exchange(fd, -1));
  }
  void say(std::string_view text) const {
    REQUIRE(::send(fd, text.data(), text.size(), MSG_NOSIGNAL)
            == static_cast<ssize_t>(text.size()));
  }
  bool hears_something(int limit) const {
    pollfd entry{fd, POLLIN, 0};
    return ::poll(&entry, 1, limit) == 1;
  }
  /// What comes next; `-` at the end, `!` when the connection broke.
  std::string hear() const {
    char text[100];
    REQUIRE(hears_something(limit_ms));
    const auto count = ::read(fd, text, sizeof text);
    return count > 0 ? std::string(text, static_cast<std::size_t>(count)) : count == 0 ? "-" : "!";
  }
  int fd;
};

sockaddr_in at(const char* host, std::uint16_t port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  ::inet_pton(AF_INET, host, &address.sin_addr);
  return address;
}

/// This process is both the broker and the shop that connects to it.
struct two_ends {
  two_ends() : port(links.reserve("broker-a")), listener(::socket(AF_INET, SOCK_STREAM, 0)) {
    const int reuses = 1; // as a node does: an earlier case may have left this port in TIME_WAIT
    REQUIRE(::setsockopt(listener.fd, SOL_SOCKET, SO_REUSEADDR, &reuses, sizeof reuses) == 0);
    const auto address = at(link_relay::inner_address, port);
    REQUIRE(::bind(listener.fd, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0);
    REQUIRE(::listen(listener.fd, 10) == 0);
    links.set_process("shop", ::getpid());
    links.open("broker-a");
  }
  /// The socket, or none when the connection is refused.
  int dial() const {
    const int socket = ::socket(AF_INET, SOCK_STREAM, 0);
    const auto address = at(link_relay::outer_address, port);
    if (::connect(socket, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0)
      return socket;
    ::close(socket);
    return -1;
  }
  test_socket accept() const {
    REQUIRE(listener.hears_something(limit_ms));
    return test_socket{::accept(listener.fd, nullptr, nullptr)};
  }
  void act(deed what, std::int64_t by = 0, bool one_way = false) {
    step change;
    change.what = what;
    change.who = {"shop", "broker-a"};
    change.by = std::chrono::milliseconds{by};
    change.one_way = one_way;
    links.apply(change);
  }
  link_relay links;
  std::uint16_t port;
  test_socket listener;
};

} // namespace

TEST_CASE_FIXTURE(two_ends, "link_relay: bytes and ends pass in both directions") {
  test_socket shop{dial()};
  auto broker = accept();
  shop.say("hello");
  CHECK(broker.hear() == "hello");
  broker.say("welcome");
  CHECK(shop.hear() == "welcome");
  broker.say("bye");
  broker.close();
  CHECK(shop.hear() == "bye");
  CHECK(shop.hear() == "-");
}

TEST_CASE_FIXTURE(two_ends, "link_relay: a cut link holds bytes and ends until it is healed") {
  test_socket shop{dial()};
  auto broker = accept();
  act(deed::cut);
  shop.say("hello");
  broker.say("welcome");
  broker.close();
  CHECK_FALSE(shop.hears_something(silence_ms));
  act(deed::heal);
  CHECK(shop.hear() == "welcome");
}

TEST_CASE_FIXTURE(two_ends,
                  "link_relay: a link that is cut in one direction still carries the other") {
  test_socket shop{dial()};
  auto broker = accept();
  act(deed::cut, 0, true);
  shop.say("hello");
  broker.say("welcome");
  CHECK(shop.hear() == "welcome");
  CHECK_FALSE(broker.hears_something(silence_ms));
  act(deed::heal);
  CHECK(broker.hear() == "hello");
}

TEST_CASE_FIXTURE(two_ends, "link_relay: who gives up over a cut link is never connected") {
  act(deed::cut);
  test_socket{dial()}.close();
  test_socket patient{dial()};
  CHECK_FALSE(listener.hears_something(silence_ms));
  act(deed::heal);
  auto broker = accept();
  patient.say("still here");
  CHECK(broker.hear() == "still here");
  CHECK_FALSE(listener.hears_something(silence_ms));
}

TEST_CASE_FIXTURE(two_ends, "link_relay: a delayed link takes its time in each direction") {
  test_socket shop{dial()};
  auto broker = accept();
  act(deed::delay, 20);
  const auto start = std::chrono::steady_clock::now();
  shop.say("hello");
  CHECK(broker.hear() == "hello");
  broker.say("welcome");
  CHECK(shop.hear() == "welcome");
  CHECK(std::chrono::steady_clock::now() - start >= std::chrono::milliseconds{40});
}

TEST_CASE_FIXTURE(two_ends, "link_relay: a dead node refuses connections, a new one takes them") {
  links.close("broker-a");
  CHECK(dial() == -1);
  links.open("broker-a");
  test_socket shop{dial()};
  auto broker = accept();
  shop.say("hello");
  CHECK(broker.hear() == "hello");
  listener.close(); // it died, and nobody has told the relay yet
  test_socket late{dial()};
  CHECK(late.hear() == "!");
}

TEST_CASE_FIXTURE(two_ends, "link_relay: a balancer skips dead servers, and drops unhealthy ones") {
  port = links.balance({{"dead", links.reserve("dead")}, {"broker-a", port}}, {});
  test_socket shop{dial()};
  auto broker = accept();
  shop.say("hello");
  CHECK(broker.hear() == "hello");
  links.set_health("broker-a", false);
  CHECK(shop.hear() == "-");
}

TEST_CASE_FIXTURE(two_ends, "link_relay: a balancer drops a cut link once its checks have failed") {
  port = links.balance({{"broker-a", port}}, {});
  test_socket shop{dial()};
  auto broker = accept();
  links.set_link_health("broker-a", false); // for other clients
  shop.say("hello");
  CHECK(broker.hear() == "hello");
  CHECK_FALSE(links.has_cut_link("broker-a"));
  act(deed::cut);
  CHECK(links.has_cut_link("broker-a"));
  broker.say("held");
  links.set_health("broker-a", false); // that response is held, too
  CHECK_FALSE(shop.hears_something(silence_ms));
  links.set_link_health("broker-a", false);
  CHECK(shop.hear() == "-");
}

} // namespace link_relay_test
