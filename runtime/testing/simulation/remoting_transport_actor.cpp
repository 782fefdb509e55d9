#include "runtime/testing/simulation/remoting_transport_actor.hpp"

#include <caf/actor_cast.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <map>
#include <utility>

#include "actors/rules/client_traits.hpp"
#include "actors/support/request_actor.hpp"
#include "actors/support/safe_actor.hpp"
#include "runtime/testing/simulation/client_imitation.hpp"

namespace cafmq::simulation {

/// The first message of a line.
struct connection_opened {};
/// The server has closed the connection.
struct connection_closed {};
struct imitation_due {};

} // namespace cafmq::simulation

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(cafmq::simulation::connection_opened)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(cafmq::simulation::connection_closed)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(cafmq::simulation::imitation_due)

namespace cafmq::simulation {

namespace {

using remote::frames_received;
using remote::frames_to_send;

const gateway::client_place simulated_peer{.address = 0x7F000001, .port = 50'000};

/// The server's end of a connection. Its session monitors it.
caf::behavior server_connection(caf::event_based_actor* self, const caf::actor& line) {
  make_safe(self);
  return {[=](gateway::client_output& output) {
    if (!output.frames.empty()) self->send(line, frames_received{std::move(output.frames)});
    if (output.is_last) self->quit();
  }};
}

struct remoting_listener_state {
  static inline const char* name = "remoting_listener";

  struct client {
    caf::actor line;
    caf::actor connection;
    gateway::client_session session;
  };
  gateway::session_maker sessions;
  std::map<caf::actor_id, client> clients; ///< by line
  bool is_stopping = false;
};
using remoting_listener_pointer = caf::stateful_actor<remoting_listener_state>*;

void accept_line(remoting_listener_pointer self, const caf::actor& line) {
  if (self->state.is_stopping) return self->send(line, connection_closed{});
  const auto connection = self->spawn(server_connection, line);
  const auto session =
    self->state.sessions(caf::actor_cast<gateway::client_connection>(connection), simulated_peer);
  self->monitor(line);
  self->monitor(session);
  self->state.clients[line.id()] = {line, connection, session};
}

/// A connection is closed when its line or its session exits.
void close_line(remoting_listener_pointer self, caf::actor_id exited) {
  std::erase_if(self->state.clients, [&](const auto& entry) {
    const auto& client = entry.second;
    if (client.line.id() != exited && client.session.id() != exited) return false;
    self->send(client.line, connection_closed{});
    self->send_exit(client.connection, caf::exit_reason::user_shutdown);
    return true;
  });
}

caf::behavior remoting_listener(remoting_listener_pointer self, gateway::session_maker sessions) {
  make_safe(self);
  self->state.sessions = std::move(sessions);
  self->set_down_handler([=](const caf::down_msg& down) { close_line(self, down.source.id()); });
  return {
    [=](connection_opened) {
      accept_line(self, caf::actor_cast<caf::actor>(self->current_sender()));
    },
    [=](stop_sessions) {
      if (!std::exchange(self->state.is_stopping, true))
        for (const auto& client : self->state.clients)
          self->send(client.second.session, gateway::client_input{{}, {}, true});
      return self->state.clients.empty();
    },
    [=](frames_to_send& input) {
      const auto client = self->state.clients.find(self->current_sender()->id());
      if (client == self->state.clients.end()) return;
      self->send(client->second.session, gateway::client_input{std::move(input.frames)});
    },
  };
}

/// The client's end of a connection.
caf::behavior client_line(caf::event_based_actor* self, const caf::actor& listener,
                          const remote::line_end& owner) {
  make_safe(self);
  const auto disconnect = [self] { self->quit(caf::exit_reason::remote_link_unreachable); };
  self->set_down_handler([=](const caf::down_msg&) { disconnect(); });
  self->monitor(listener);
  self->monitor(owner);
  self->send(listener, connection_opened{});
  return {
    [=](frames_to_send& output) {
      self->send(listener, frames_to_send{std::move(output).joined()});
    },
    [=](frames_received& input) { self->send(owner, std::move(input)); },
    [=](connection_closed) { disconnect(); },
  };
}

caf::behavior imitating_line(caf::event_based_actor* self, const caf::actor& listener,
                             const remote::line_end& owner, const client_imitation& initial) {
  using time_point = client_imitation::time_point;
  make_safe(self);
  const auto client = std::make_shared<client_imitation>(initial);
  const auto reminder = std::make_shared<time_point>(time_point::max());
  const auto act = [=] {
    const auto now = self->clock().now();
    auto effects = client->advance(now);
    if (!effects.to_server.empty())
      self->send(listener, frames_to_send{std::move(effects.to_server)});
    if (!effects.to_client.empty())
      self->send(owner, frames_received{std::move(effects.to_client)});
    if (effects.disconnects) return self->quit(caf::exit_reason::remote_link_unreachable);
    if (now >= *reminder) *reminder = time_point::max();
    if (client->due() >= *reminder) return;
    *reminder = client->due();
    self->delayed_send(self, *reminder - now, imitation_due{});
  };
  const auto close = [=] {
    client->take_close();
    act();
  };
  self->set_down_handler(
    [=](const caf::down_msg& down) { down.source == owner.address() ? self->quit() : close(); });
  self->monitor(listener);
  self->monitor(owner);
  self->send(listener, connection_opened{});
  return {
    [=](frames_to_send& output) {
      client->take_from_client(std::move(output).joined(), self->clock().now());
      act();
    },
    [=](const frames_received& input) {
      client->take_from_server(input.frames, self->clock().now());
      act();
    },
    [=](connection_closed) { close(); },
    [=](imitation_due) { act(); },
  };
}

remote::line_maker line_to(caf::actor_system& system, const caf::actor& listener,
                           const std::optional<client_imitation>& imitation) {
  return [&system, listener, imitation](const remote::line_end& owner) {
    return caf::actor_cast<remote::line_handle>(
      imitation ? system.spawn(imitating_line, listener, owner, *imitation)
                : system.spawn(client_line, listener, owner));
  };
}

remote::dialer_handle::behavior_type remoting_dialer(remote::dialer_handle::pointer self,
                                                     const connector_handle& network,
                                                     const load_balancer& balance,
                                                     const remoting_traits* imitated) {
  make_safe(self);
  const auto heartbeats =
    std::make_shared<std::map<std::string, client_imitation::heartbeat_time>>();
  return {[=](const remote::dial_line& to) -> caf::result<remote::line_dialed> {
    std::optional<client_imitation> imitation;
    if (imitated != nullptr) {
      auto& last = (*heartbeats)[to.address];
      if (!last) last = std::make_shared<std::optional<client_imitation::time_point>>();
      imitation.emplace(*imitated, last);
    }
    auto promise = self->make_response_promise<remote::line_dialed>();
    const auto address = balance ? balance(to.address) : to.address;
    // The simulated connector returns the actor at an endpoint without checking its type.
    make_request(self, network, caf::infinite, connect_broker{remoting_endpoint(address)})
      .then(
        [=](const broker_link& link) mutable {
          promise.deliver(remote::line_dialed{
            line_to(self->system(), caf::actor_cast<caf::actor>(link.handle), imitation)});
        },
        [=](const caf::error& why) mutable { promise.deliver(why); });
    return promise;
  }};
}

} // namespace

std::string remoting_endpoint(const std::string& address) { return "remoting://" + address; }

caf::actor spawn_remoting_listener(caf::actor_system& system, gateway::session_maker sessions) {
  return system.spawn(remoting_listener, std::move(sessions));
}

remote::dialer_handle spawn_remoting_dialer(caf::actor_system& system,
                                            const connector_handle& network,
                                            const load_balancer& balance,
                                            std::string_view imitates) {
  return system.spawn(remoting_dialer, network, balance, imitable_client(imitates));
}

} // namespace cafmq::simulation
