#include "actors/broker/consumer_group/group_claims_actor.hpp"

#include "actors/broker/consumer_group/group_choosers_actor.hpp"
#include "actors/broker/consumer_group/group_legacy_actor.hpp"

namespace cafmq::consumers {

/// Sees to it that overdue queues are taken in time. Reminders cannot be taken back, so one is only
/// added where it is the earliest.
void watch_deadline(pointer self) {
  auto& state = self->state;
  auto next = state.owners.next_deadline();
  if (!next || (state.overdue_check && *state.overdue_check <= *next)) return;
  state.overdue_check = next;
  self->delayed_send(self, *next - self->clock().now(), take_overdue{});
}

void keep_locks(pointer self, group_membership::process ended) {
  auto& state = self->state;
  bool has_locks = false;
  for (const auto& one : state.owners.owners()) {
    if (!one.is_locked || state.owners.owner_of(one.queue).process != ended) continue;
    state.former.keep_lock(one.queue, one.client, self->clock().now() + state.lock_time);
    has_locks = true;
  }
  if (has_locks) self->delayed_send(self, state.lock_time, rebalance{});
}

group_member direct_member(const consumer_group_state& state, const group_member& who) {
  const auto& members = state.membership.members();
  const auto member = members.find(who.client);
  if (member == members.end() || !state.forwarded.contains(who.process)
      || !state.membership.was_replaced(who.client, who.process) || !is_choosing(state, who.client))
    return who;
  return {who.client, member->second.sender};
}

/// For a member that chooses its queues itself; false when it has to ask again.
bool claim(pointer self, const group_member& who, const local_queue& queue) {
  if (self->state.resets.contains(queue) || is_on_standby(self->state, who)) return false;
  if (self->state.handed_over.contains(queue.topic)) return false;
  if (self->state.former.is_locked_against(queue, who.client, self->clock().now())) return false;
  auto& owners = self->state.owners;
  const auto former = owners.owner_of(queue);
  if (former != who && is_choosing(self->state, former.client) && !owners.is_locked(queue))
    tell(self, owners.release(former, {queue}));
  const auto outcome = owners.claim(who, queue, self->clock().now());
  tell(self, outcome.told);
  watch_deadline(self);
  return outcome.is_granted;
}

/// The allocation skips claimed queues, so it has to run again when a claim ends.
void release_claims(pointer self, const group_member& who, std::vector<local_queue> queues) {
  auto& owners = self->state.owners;
  // O3: an orderly consumer that has stopped pulling may still be processing a message.
  std::erase_if(queues, [&](const local_queue& queue) {
    return owners.owner_of(queue) == who && owners.is_locked(queue);
  });
  tell(self, owners.release(who, queues));
  schedule_rebalance(self);
}

/// Only a queue's owner may lock it; one that has to give it back may keep its lock until it has.
/// A member names all queues that it has: so a lost `release_queues` does not hold one for ever.
locked_queues lock(pointer self, const group_member& who, const lock_queues& request) {
  if (is_on_standby(self->state, who)) return {};
  auto& owners = self->state.owners;
  const bool chooses = is_choosing(self->state, who.client);
  if (!chooses) tell(self, owners.keep_only(who, request.queues));
  locked_queues result;
  for (const auto& queue : request.queues) {
    if (chooses && self->state.handed_over.contains(queue.topic)) continue;
    // It may have got the queue as the next claimant.
    if (chooses && self->state.former.is_locked_against(queue, who.client, self->clock().now()))
      continue;
    if (chooses) claim(self, who, queue);
    if (owners.lock(who, queue)) result.queues.push_back(queue);
  }
  for (const auto& queue : result.queues)
    self->state.former.end_lock(queue, who.client);
  return result;
}

void unlock(pointer self, const group_member& who, const unlock_queues& notice) {
  for (const auto& queue : notice.queues) {
    self->state.owners.unlock(who, queue);
    self->state.former.end_lock(queue, who.client);
  }
  if (is_choosing(self->state, who.client)) // it leaves them to others
    release_claims(self, who, notice.queues);
  save_soon(self);
}

} // namespace cafmq::consumers
