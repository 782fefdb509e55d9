#pragma once

#include "actors/broker/consumer_group/consumer_group_state_actor.hpp"

namespace cafmq::consumers {

// Members that pop: the group has these queues itself, and gives out single messages.

caf::result<popped_messages> pop(pointer self, pop_messages& wanted);
caf::result<popped_settled> settle_pops(pointer self, const settle_popped& request);
caf::result<popped_settled> reclaim_pops(pointer self, const reclaim_popped& request);

/// Queues may be free for those who wait.
void wake_pops(pointer self);
/// Some deliveries, or waits for messages, are over.
void look_at_pops(pointer self, const look_at_popped& reminder);
/// The group's offsets follow what was popped, since somebody looks at them or saves them.
void commit_pops(pointer self);
/// For the next leader of the group.
/// `is_last`: the group pops no more in this process.
void save_pops(pointer self, bool is_last = false);
/// Keeps the queues while members pop. Without any they go to other members.
void keep_popped_queues(pointer self);
/// An operator moves the group in this queue: what was popped is void.
void end_popping(pointer self, const local_queue& queue);
/// The topic was deleted, or has lost its queues from this one on.
void forget_popped(pointer self, const topic_name& topic, std::int32_t from = 0);

/// Keeps only its progress, where the next pop goes on. Call `commit_pops` first.
void close_popped(pointer self, const local_queue& queue);

} // namespace cafmq::consumers
