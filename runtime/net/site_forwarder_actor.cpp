#include "runtime/net/site_forwarder_actor.hpp"

#include <caf/actor_cast.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/io/broker.hpp>
#include <caf/io/middleman.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <optional>
#include <utility>
#include <vector>

#include "actors/support/safe_actor.hpp"
#include "messages/append_bytes.hpp"
#include "messages/lag.hpp"
#include "runtime/net/dial_backoff.hpp"
#include "runtime/net/link_scribe.hpp"
#include "runtime/net/site_dial.hpp"
#include "runtime/system/actor_system.hpp"

namespace cafmq::site_forwarder {

/// A reminder to itself.
struct try_dial {};
struct dialed {
  scribe_maker scribe; ///< null: it has failed
};

} // namespace cafmq::site_forwarder

CAFMQ_LOCAL_MESSAGE(cafmq::site_forwarder::try_dial)
CAFMQ_LOCAL_MESSAGE(cafmq::site_forwarder::dialed)

namespace cafmq::site_forwarder {

namespace {

namespace io = caf::io;

constexpr std::chrono::seconds patience{5};
constexpr std::chrono::milliseconds retry_pause{50};
constexpr std::size_t read_bytes = std::size_t{32} * 1024;

struct parts {
  gateway::client_connection client;
  site_greeting greeting;
  std::shared_ptr<site_dialer> dialer;
  std::shared_ptr<const site_forwarding> target;
};

struct forwarder_state {
  static inline const char* name = "site_forwarder";

  std::optional<io::connection_handle> socket;
  io::scribe_ptr scribe;
  parts own;
  std::vector<char> waiting; ///< until the socket is open
  std::size_t unsettled = 0; ///< the client's connection reads no more while these are many
  caf::actor_clock::time_point deadline;
  caf::actor_clock::time_point dial_started;
  dial_backoff backoff;
};

using pointer = caf::stateful_actor<forwarder_state, io::broker>*;

void settle(pointer self, std::size_t unwritten) {
  auto& state = self->state;
  if (state.unsettled <= unwritten) return;
  self->send(state.own.client, gateway::client_output{{}, state.unsettled - unwritten});
  state.unsettled = unwritten;
}

void write_waiting(pointer self) {
  auto& state = self->state;
  if (!state.socket || state.waiting.empty()) return;
  auto& buffer = self->wr_buf(*state.socket);
  append_bytes(buffer, state.waiting);
  state.waiting.clear();
  self->flush(*state.socket);
  settle(self, buffer.size() + bytes_being_written(*state.scribe));
}

void dial_target(pointer self) {
  const auto& own = self->state.own;
  if (!own.target->is_on() || self->clock().now() >= self->state.deadline) return self->quit();
  const auto address = own.target->address();
  if (address.empty()) return self->delayed_anon_send(self, retry_pause, try_dial{});
  self->state.dial_started = self->clock().now();
  self->system().spawn<caf::detached>(
    [address, dialer = own.dialer, greeting = own.greeting, forwarder = self->address()] {
      auto opened = dialer->open(address, greeting);
      if (const auto to = caf::actor_cast<caf::actor>(forwarder))
        caf::anon_send(to, dialed{opened ? std::move(*opened) : scribe_maker{}});
    });
}

void take_socket(pointer self, const scribe_maker& make) {
  auto& state = self->state;
  if (!make) {
    // Longer than a node's pause, because each client dials for itself.
    const auto now = self->clock().now();
    state.backoff.record_failure(state.dial_started, now, system_random()());
    return self->delayed_anon_send(self, 3 * retry_pause + state.backoff.pause_left(now),
                                   try_dial{});
  }
  state.scribe = make(self->system().middleman().backend());
  state.socket = state.scribe->hdl();
  self->add_scribe(state.scribe);
  self->ack_writes(*state.socket, true);
  self->configure_read(*state.socket, io::receive_policy::at_most(read_bytes));
  write_waiting(self);
}

caf::behavior forwarder_actor(pointer self, const parts& own) {
  make_safe(self);
  self->state.own = own;
  self->state.deadline = self->clock().now() + patience;
  self->monitor(own.client);
  self->set_down_handler([=](const caf::down_msg&) { self->quit(); });
  self->anon_send(caf::actor{self}, try_dial{});
  return {
    [=](try_dial) { dial_target(self); },
    [=](const dialed& result) { take_socket(self, result.scribe); },
    [=](const gateway::client_input& input) {
      auto& state = self->state;
      if (input.is_stopping || !state.own.target->is_on()) return self->quit();
      state.unsettled += input.frames.size();
      append_bytes(state.waiting, input.frames);
      write_waiting(self);
    },
    [=](const io::new_data_msg& notification) {
      self->send(self->state.own.client, gateway::client_output{notification.buf});
    },
    [=](const io::data_transferred_msg& notification) { settle(self, notification.remaining); },
    [=](const io::connection_closed_msg&) { self->quit(); },
  };
}

} // namespace

} // namespace cafmq::site_forwarder

namespace cafmq {

gateway::client_session spawn_site_forwarder(caf::actor_system& system,
                                             const gateway::client_connection& client,
                                             site_greeting greeting,
                                             std::shared_ptr<site_dialer> dialer,
                                             std::shared_ptr<const site_forwarding> target) {
  return caf::actor_cast<gateway::client_session>(system.middleman().spawn_broker(
    site_forwarder::forwarder_actor,
    site_forwarder::parts{client, std::move(greeting), std::move(dialer), std::move(target)}));
}

} // namespace cafmq
