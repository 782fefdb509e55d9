#pragma once

#include "actors/broker/consumer_group/consumer_group_state_actor.hpp"

// Members' claims and locks of queues.

namespace cafmq::consumers {

void watch_deadline(pointer self);
bool claim(pointer self, const group_member& who, const local_queue& queue);
void release_claims(pointer self, const group_member& who, std::vector<local_queue> queues);
locked_queues lock(pointer self, const group_member& who, const lock_queues& request);
void unlock(pointer self, const group_member& who, const unlock_queues& notice);
/// O3: a process has ended whose clients go on, and rely on their locks.
void keep_locks(pointer self, group_membership::process ended);
/// For a forwarded session: the one that has replaced it, if any. Otherwise `who`.
group_member direct_member(const consumer_group_state& state, const group_member& who);

} // namespace cafmq::consumers
