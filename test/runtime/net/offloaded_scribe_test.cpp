#include <caf/io/broker.hpp>
#include <caf/io/middleman.hpp>
#include <doctest/doctest.h>
#include <future>
#include <poll.h>
#include <string>
#include <sys/socket.h>
#include <unistd.h>

#include "runtime/net/offloaded_scribe.hpp"
#include "runtime/system/actor_system.hpp"
#include "runtime/system/ending.hpp"
#include "runtime/system/socket_host.hpp"

namespace cafmq::test::offloaded_scribe_test {
namespace {

constexpr std::size_t message_bytes = 1'000;
constexpr std::chrono::seconds limit{60};

/// A broker actor that returns each message, and closes the connection after `count` of them.
struct echo {
  explicit echo(std::size_t count) {
    int ends[2];
    REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM, 0, ends) == 0);
    peer = ends[1];
    const auto scribe =
      make_offloaded_scribe(system->middleman().backend(), acquire_link_loop(*system), ends[0], {});
    actor = system->middleman().spawn_broker([=, this](caf::io::broker* self) -> caf::behavior {
      self->add_scribe(scribe);
      self->configure_read(scribe->hdl(), caf::io::receive_policy::exactly(message_bytes));
      return {[=, this](const caf::io::new_data_msg& data) {
                gate.wait();
                self->write(data.handle, data.buf.size(), data.buf.data());
                if (data.buf.size() != message_bytes || ++messages == count)
                  self->close(data.handle);
              },
              [this](const caf::io::connection_closed_msg&) { closed.set_value(messages); }};
    });
  }
  echo(const echo&) = delete;
  echo& operator=(const echo&) = delete;
  ~echo() {
    CHECK(end_actor(*system, actor, "echo", std::chrono::steady_clock::now() + limit));
    ::close(peer);
  }

  std::promise<void> opened;
  std::future<void> gate = opened.get_future(); ///< the main loop is blocked until then
  std::promise<std::size_t> closed;
  std::size_t messages = 0;
  int peer = -1;
  owned_actor_system system = make_actor_system({.scheduler_threads = 1, .io_threads = 2});
  visit here;
  caf::actor actor;
};

} // namespace

TEST_CASE("offloaded_scribe: input waits for a busy main loop, and a close writes all output") {
  constexpr std::size_t count = 20'000;
  std::string sent;
  for (int i = 0; sent.size() < count * message_bytes; ++i)
    sent += std::to_string(i);
  sent.resize(count * message_bytes);
  echo server{count};
  std::size_t written = 0;
  for (pollfd room{server.peer, POLLOUT, 0}; written < sent.size() && ::poll(&room, 1, 200) == 1;)
    written += static_cast<std::size_t>(std::max<ssize_t>(
      0, ::send(server.peer, &sent[written], sent.size() - written, MSG_DONTWAIT)));
  CHECK(written < sent.size() / 4);
  server.opened.set_value();
  REQUIRE(::send(server.peer, &sent[written], sent.size() - written, 0) > 0);
  std::string received(sent.size() + 1, ' ');
  CHECK(::recv(server.peer, received.data(), received.size(), MSG_WAITALL) == std::ssize(sent));
  CHECK(received.starts_with(sent));
}

TEST_CASE("offloaded_scribe: the end of a connection is reported after its last whole message") {
  echo server{100};
  server.opened.set_value();
  const std::string sent(3 * message_bytes + 1, 'x');
  REQUIRE(::send(server.peer, sent.data(), sent.size(), 0) == std::ssize(sent));
  ::shutdown(server.peer, SHUT_WR);
  auto closed = server.closed.get_future();
  REQUIRE(closed.wait_for(limit) == std::future_status::ready);
  CHECK(closed.get() == 3);
}

} // namespace cafmq::test::offloaded_scribe_test
