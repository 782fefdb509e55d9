#include <caf/actor_cast.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <memory>
#include <utility>

#include "actors/gateway/remoting/broker_session_state_actor.hpp"
#include "actors/gateway/remoting/request_route.hpp"

namespace cafmq::gateway {

namespace {

/// Longer than any forwarded request stays open.
constexpr std::chrono::seconds forwarder_idle_limit{90};

void pass_to_forwarder(session_pointer self, std::vector<char> frame, answer_slip to) {
  to.frame = nullptr;
  self->send(self->state.forwarder,
             forward_request{std::move(frame), std::move(to), self->state.client});
}

/// False: the broker has stopped, and its tunnel host with it.
bool forward_to_master(session_pointer self, const answer_slip& to) {
  auto& session = self->state;
  const auto& parts = *session.parts;
  parts.forwarding->last_forwarded = session.last_forwarded = self->clock().now();
  if (!session.forwarder) {
    const auto host = caf::actor_cast<broker_directory>(parts.forwarding->host);
    if (!host) return false;
    session.forwarder = spawn_forwarder(
      self->system(), {parts.client, host, session.move.memberships(), parts.place, parts.home});
    self->delayed_send(self, forwarder_idle_limit, end_forwarding{});
  }
  pass_to_forwarder(self, *to.frame, to);
  return true;
}

/// Some tools create a topic or a group at every replica.
bool changes_definitions(remoting::request_code code) {
  using remoting::request_code;
  return code == request_code::update_topic || code == request_code::update_topics
         || code == request_code::update_group || code == request_code::update_groups;
}

} // namespace

// -- at a former master ---------------------------------------------------------------------------

bool forward_or_keep(session_pointer self, const command& request, answer_slip& to) {
  using remoting::request_code;
  auto& session = self->state;
  const auto& shared = session.parts->forwarding;
  const auto code = static_cast<request_code>(request.code);
  // CafMQ's clients look for the new master themselves, and so does the sender of a tunnel.
  if (!shared || to.via || request.is_from_cafmq) return false;
  if (shared->is_following && changes_definitions(code)) {
    auto whole = to;
    whole.frame =
      std::make_shared<const std::vector<char>>(request.frame.begin(), request.frame.end());
    return forward_to_master(self, whole);
  }
  if (!shared->has_controllers || repetition_of(code) == repetition::never) return false;
  if (code == request_code::heart_beat || code == request_code::unregister_client) {
    shared->last_request = self->clock().now();
    return false;
  }
  if (!std::exchange(session.has_used_broker, true)) shared->last_request = self->clock().now();
  to.frame = std::make_shared<const std::vector<char>>(request.frame.begin(), request.frame.end());
  if (!shared->is_following) return false;
  session.groups.clear(); // their actors have ended
  // A slave would not refuse it. All other requests wait for their refusal, to stay in order.
  return code == request_code::query_assignment && forward_to_master(self, to);
}

/// Consumers send these to slaves too, so they start no forwarding, and are answered here.
void forward_membership(session_pointer self, const command& request, const answer_slip& to) {
  auto& session = self->state;
  const auto& shared = session.parts->forwarding;
  if (request.is_from_cafmq || !(to.via || (shared && shared->has_controllers))) return;
  session.move.note_membership(request);
  if (session.forwarder && !to.via)
    pass_to_forwarder(self, {request.frame.begin(), request.frame.end()},
                      {request.format, request.opaque, true});
}

bool forward_refused(session_pointer self, const answer_slip& to, const caf::error& why) {
  if (!to.frame) return false;
  const auto& shared = *self->state.parts->forwarding;
  const auto code = code_of(why);
  const bool was_interrupted = (shared.is_handing_over || shared.is_following)
                               && (code == errc::service_not_available || has_unknown_outcome(why));
  if (code != errc::is_slave && !was_interrupted) return false;
  auto again = to;
  again.is_repeated = was_interrupted;
  return forward_to_master(self, again);
}

void end_idle_forwarder(session_pointer self) {
  auto& session = self->state;
  const auto left = session.last_forwarded + forwarder_idle_limit - self->clock().now();
  if (left.count() > 0) return self->delayed_send(self, left, end_forwarding{});
  self->send_exit(session.forwarder, caf::exit_reason::user_shutdown);
  session.forwarder = nullptr;
}

// -- at the new master ----------------------------------------------------------------------------

void join_at_new_master(session_pointer self) {
  const auto& heard = self->state.last_direct_heartbeat;
  if (!heard || self->clock().now() - *heard > route_poll_time) return;
  for (auto& [group, member] : self->state.consumers) {
    member.may_rejoin = true;
    rejoin(self, group);
  }
}

bool pass_between_sessions(session_pointer self, const client_input& input) {
  auto& session = self->state;
  const auto& parts = *session.parts;
  if (!input.tunnel || input.tunnel->client.value.empty()) return false;
  const auto& from = *input.tunnel;
  if (from.connection->id() == parts.client.id()) {
    session.is_forwarded = true;
    const auto direct = caf::actor_cast<client_session>(parts.clients->session_of(from.client));
    if (!direct || direct.id() == self->id()) return false;
    // Its end closes this tunnel, so that its open requests are repeated.
    if (std::exchange(session.direct_session, direct.id()) != direct.id()) self->monitor(direct);
    self->send(direct, input);
    return true;
  }
  // Anybody can claim a client id, and a session's address and trust count in each request.
  if (address_of_client(from.place.address, from.place.host) == session.broker.client_address()
      && from.place.is_trusted == parts.facts.is_trusted)
    return false;
  auto declined = from;
  declined.client = {};
  self->send(
    caf::actor_cast<client_session>(self->current_sender()),
    client_input{input.frames, std::make_shared<const tunnel_origin>(std::move(declined))});
  return true;
}

} // namespace cafmq::gateway
