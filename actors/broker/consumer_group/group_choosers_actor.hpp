#pragma once

#include <caf/actor_cast.hpp>

#include "actors/broker/consumer_group/consumer_group_state_actor.hpp"
#include "messages/choosing_members.hpp"

namespace cafmq::consumers {

inline bool is_choosing(const consumer_group_state& state, const client_id& client) {
  const auto member = state.membership.members().find(client);
  return member != state.membership.members().end()
         && member->second.sharing.strategy == choosing_strategy;
}

/// Another process has joined with the same client id. This one gets no queues meanwhile, so that
/// the two do not consume the same messages.
inline bool is_on_standby(const consumer_group_state& state, const group_member& who) {
  return state.membership.was_replaced(who.client, who.process) && is_choosing(state, who.client);
}

/// `who` was on standby, and skips what the other process has consumed meanwhile.
void resume_at_committed(pointer self, const group_member& who);

// D27: after a lossy takeover, a remoting push consumer may be past messages whose retries are
// lost, or at offsets that other messages have now. The stored offsets never are.

/// Moves such a member to the stored offsets, the first time that it joins.
void resume_after_takeover(pointer self, const group_member& who,
                           const join_consumer_group& joined);
/// The same for the queues that were reset: a client that was not connected then has not heard of
/// it, and would commit its own offsets over it.
void resume_after_reset(pointer self, const group_member& who, const join_consumer_group& joined);
/// Such a client may commit before its heartbeat, which is also what a tool does. The commit takes
/// effect, and is undone if a push consumer then joins over that connection.
void note_early_commit(pointer self, const commit_offsets& request);
/// `queue_claimed::resume_at`. In a recreated topic, a carried position may be of the former one.
queue_offset check_position(const consumer_group_state& state, const claim_queue& wanted);
/// The same for a broadcasting member, which has no stored offset: it is moved back once per
/// recreation, and once per lossy takeover.
queue_offset check_broadcast_position(pointer self, const claim_queue& wanted);
/// Error: system_busy, if the commit may bring a position of either kind.
caf::error check_carried(const consumer_group_state& state, const commit_offsets& request);

/// By the group's request mode (RocketMQ: QueryAssignmentProcessor.java). The retry topic is always
/// pulled.
caf::result<chosen_queues> choose(pointer self, const choose_queues& wanted);

/// Tells all members that choose their queues themselves. These are sessions of the gateway, so
/// they live in this process.
template <class News>
void tell_choosing_members(pointer self, const News& news) {
  using choosing_handle = typed_handle<void(News)>;
  const auto& state = self->state;
  for (const auto& [client, member] : state.membership.members()) {
    const auto process = state.processes.find(member.sender);
    if (member.sharing.strategy == choosing_strategy && process != state.processes.end()
        && process->second.node() == self->node())
      self->send(caf::actor_cast<choosing_handle>(process->second), news);
  }
}

} // namespace cafmq::consumers
