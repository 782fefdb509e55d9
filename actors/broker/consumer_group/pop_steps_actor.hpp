#pragma once

#include "actors/broker/consumer_group/consumer_group_state_actor.hpp"
#include "actors/broker/context/granted_read_actor.hpp"

namespace cafmq::consumers {

// Single steps in serving pops.

/// Members that pop have no queues of their own; they are shown as their owner together.
const group_member& popping_members();

/// False while the group is being moved there, or another member has the queue; that member is
/// asked to release it.
bool claim_for_pops(pointer self, const local_queue& queue);

/// How far the group is, by its offsets and by what was popped there before.
pop_progress progress_in(consumer_group_state& state, const local_queue& queue, consume_from from);

/// Whether this leader of the group has given the message out, so that its pop cannot be lost.
inline bool is_own_receipt(const consumer_group_state& state, const pop_receipt& receipt) {
  const auto& is_copy = state.parts.past.is_copy;
  return receipt.history.log_epoch == log_epoch_of(state) && !(is_copy && is_copy());
}

/// Stores the one message in `dead` with the dead letters, and then settles it.
void store_dead_letter(pointer self, const local_queue& queue, const popped_messages& dead,
                       bool is_lite);

/// A read of the group for its pops. `history`: of the open queue, which may not know it yet.
local_pull pull_for_pops(const consumer_group_state& state, const local_queue& queue,
                         const queue_history& history, const char* reader, queue_offset from,
                         std::int32_t count);

/// Reads from the queue's actor, by the policy that the broker has granted. It calls `done` or
/// `failed` later, never at once.
void read_for_pops(pointer self, local_pull pull, const on_read& done,
                   const std::function<void(const caf::error&)>& failed);

/// These waiting pops get an empty response.
template <class Predicate>
void end_pops_if(std::deque<popped_state::waiting_pop>& waiting, Predicate ends) {
  std::erase_if(waiting, [&](auto& one) {
    if (!ends(one)) return false;
    one.respond();
    return true;
  });
}
/// The consumer is gone, or asks through another proxy: nobody would get the responses.
/// `topic`: empty for all.
void end_pops_of(pointer self, const client_id& client, const topic_name& topic = {});
/// All waiting pops get an empty response.
void end_waiting_pops(pointer self);
/// Responds to the waiting pops of a whole topic.
void refuse_pops(pointer self, const topic_name& topic, const caf::error& why);

} // namespace cafmq::consumers
