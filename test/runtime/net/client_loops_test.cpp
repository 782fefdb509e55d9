// How a port spreads its connections over event loops, and how they share one.

#include <algorithm>
#include <array>
#include <caf/event_based_actor.hpp>
#include <caf/io/middleman.hpp>
#include <doctest/doctest.h>
#include <functional>
#include <future>
#include <latch>
#include <map>
#include <mutex>
#include <poll.h>
#include <string>
#include <sys/socket.h>
#include <unistd.h>
#include <vector>

#include "actors/support/hosted_actor.hpp"
#include "messages/remoting/command.hpp"
#include "runtime/net/client_port.hpp"
#include "runtime/system/actor_system.hpp"
#include "runtime/system/ending.hpp"
#include "runtime/system/event_loop.hpp"
#include "runtime/system/socket_host.hpp"

namespace cafmq::test::client_loops_test {
namespace {

using namespace std::chrono_literals;
using on_input = std::function<void(std::size_t bytes)>;

caf::behavior fake_session(caf::event_based_actor* self, const gateway::client_connection& client,
                           const on_input& tell) {
  self->monitor(client);
  self->set_down_handler([self](const caf::down_msg&) { self->quit(); });
  return {[tell](const gateway::client_input& input) { tell(input.frames.size()); }};
}

std::vector<char> requests(int count) {
  std::vector<char> frames;
  for (int i = 0; i < count; ++i)
    remoting::append_request(frames, remoting::header_format::json,
                             remoting::request_code::heart_beat, i, 0, {}, std::string(1'000, 'x'));
  return frames;
}

/// A port whose sessions call `tell` in their loop.
class port_stage {
public:
  port_stage(std::uint32_t io_threads, const on_input& tell)
      : system_(make_actor_system({.scheduler_threads = 1, .io_threads = io_threads})) {
    const auto make = [this, tell](const gateway::client_connection& client,
                                   const gateway::client_place&) {
      return caf::actor_cast<gateway::client_session>(
        spawn_in(home_at_sockets(*system_), *system_, fake_session, client, tell));
    };
    port_ = make_client_port(*system_, *tls_terms::make({}), make);
  }
  ~port_stage() {
    CHECK(end_actor(*system_, port_.acceptor, "port", std::chrono::steady_clock::now() + 30s));
    for (const int socket : clients_)
      ::close(socket);
  }
  port_stage(const port_stage&) = delete;
  port_stage& operator=(const port_stage&) = delete;

  /// All of `frames` wait in the socket before the port gets it.
  void connect(const std::vector<char>& frames) {
    std::array<int, 2> ends{};
    REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) == 0);
    clients_.push_back(ends[0]);
    REQUIRE(::send(ends[0], frames.data(), frames.size(), MSG_DONTWAIT) == std::ssize(frames));
    port_.take(ends[1]);
  }

  void block_main_loop(const std::shared_future<void>& until) {
    system_->middleman().backend().post([until] { until.wait(); });
  }

  /// The connections that the port has written to or closed. It does not wait for the last.
  std::ptrdiff_t count_answered(int limit_ms) const {
    return std::ranges::count_if(clients_, [&](int socket) {
      pollfd one{socket, POLLIN, 0};
      return ::poll(&one, 1, socket == clients_.back() ? 0 : limit_ms) == 1;
    });
  }

private:
  owned_actor_system system_;
  visit here_;
  client_port port_;
  std::vector<int> clients_;
};

} // namespace

TEST_CASE("client_port: connections and their sessions are spread evenly over the loops") {
  constexpr int connections = 12;
  std::mutex mutex;
  std::map<const event_loop*, int> sessions;
  std::latch served{connections};
  port_stage stage{4, [&](std::size_t) {
                     const std::lock_guard lock{mutex};
                     ++sessions[event_loop::current()];
                     served.count_down();
                   }};
  for (int i = 0; i < connections; ++i)
    stage.connect(requests(1));
  served.wait();
  const std::lock_guard lock{mutex};
  CHECK(sessions.size() == 4);
  for (const auto& loop : sessions)
    CHECK(loop.second == 3);
}

TEST_CASE("client_port: a flooding connection gets a bounded turn, and loses nothing") {
  const auto flood = requests(150);
  std::size_t received = 0;
  std::promise<std::size_t> first_turn;
  auto first_turn_bytes = first_turn.get_future();
  std::latch complete{1};
  port_stage stage{1, [&](std::size_t bytes) {
                     // It runs after the session, and before the sockets are polled again.
                     if (received == 0)
                       event_loop::current()->post([&] { first_turn.set_value(received); });
                     received += bytes;
                     if (received == flood.size()) complete.count_down();
                   }};
  stage.connect(flood);
  CHECK(first_turn_bytes.get() <= std::size_t{64 + 16} * 1024);
  complete.wait();
}

TEST_CASE("client_port: a request overtakes the TLS handshakes that arrived before it") {
  constexpr int handshakes = 20;
  const std::vector<char> invalid_hello{0x16, 3, 1, 0, 4, 99, 0, 0, 0};
  std::promise<std::ptrdiff_t> answered;
  auto answered_before = answered.get_future();
  std::function<void()> on_request;
  port_stage stage{1, [&](std::size_t) { on_request(); }};
  on_request = [&] { answered.set_value(stage.count_answered(0)); };
  std::promise<void> all_wait;
  stage.block_main_loop(all_wait.get_future().share());
  for (int i = 0; i < handshakes; ++i)
    stage.connect(invalid_hello);
  stage.connect(requests(1));
  all_wait.set_value();
  CHECK(answered_before.get() == 0);
  CHECK(stage.count_answered(30'000) == handshakes);
}

} // namespace cafmq::test::client_loops_test
