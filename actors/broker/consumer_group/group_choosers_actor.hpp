#pragma once

#include <caf/actor_cast.hpp>

#include "actors/broker/consumer_group/consumer_group_state_actor.hpp"
#include "actors/broker/shared/broadcast_members.hpp"
#include "messages/choosing_members.hpp"

namespace cafmq::consumers {

/// By the group's request mode (RocketMQ: QueryAssignmentProcessor.java). The retry topic is always
/// pulled.
caf::result<chosen_queues> choose(pointer self, const choose_queues& wanted);

/// Tells them among whom they share the queues, and the broker which members of a host run. It runs
/// in the group's actor.
class member_lister {
public:
  using requests = typed_handle<member_list(get_member_list), host_members(get_host_members)>;

  explicit member_lister(consumer_group_state& state) : state_(state) {}

  requests::behavior_type behavior() const;

private:
  consumer_group_state& state_;
};

/// Members that choose their queues are sessions of the gateway, so they live in this process.
template <class Message>
void tell_session(pointer self, const group_member_handle& session, const Message& message) {
  if (session.node() == self->node())
    self->send(caf::actor_cast<typed_handle<void(Message)>>(session), message);
}

/// All members that choose their queues do so again: at once, or in a large group with its next
/// round.
void tell_members_changed(pointer self);

} // namespace cafmq::consumers
