#include "actors/broker/consumer_group/group_lane_actor.hpp"

#include "actors/broker/consumer_group/group_choosers_actor.hpp"
#include "actors/broker/consumer_group/group_legacy_actor.hpp"
#include "actors/broker/consumer_group/group_pops_actor.hpp"
#include "actors/broker/consumer_group/pop_selection_actor.hpp"
#include "actors/broker/consumer_group/pop_steps_actor.hpp"

namespace cafmq::consumers {

namespace {

/// As long as a lock. A proxy would renew the message of a failing FIFO consumer for hours.
constexpr std::chrono::seconds ordered_handover_grace{60};

/// Members that choose their queues cannot be asked to release them.
void take_from_members(pointer self, const topic_name& topic, std::chrono::nanoseconds waited) {
  auto& state = self->state;
  const bool is_overdue = waited > handover_grace;
  for (const auto& queue : state.owners.claimed()) {
    const auto owner = state.owners.owner_of(queue);
    if (queue.topic != topic || !is_choosing(state, owner.client)) continue;
    const auto given = state.parts.given ? state.parts.given(queue) : queue_offset{};
    const bool is_idle = given.value > 0 && state.offsets.find(queue).offset >= given;
    if (is_idle || (is_overdue && !state.owners.is_locked(queue)))
      tell(self, state.owners.release(owner, {queue}));
  }
  for (const auto& [queue, of] : queues_in(state.pops, topic))
    if (is_overdue)
      of->content().expire_others(handover_attempt, state.membership.members().empty()
                                                      || waited > ordered_handover_grace);
}

void end_handover(pointer self, const topic_name& topic) {
  auto& state = self->state;
  commit_pops(self);
  for (const auto& [queue, of] : queues_in(state.pops, topic))
    close_popped(self, local_queue{*queue});
  for (const auto& queue : state.owners.claimed()) // also claims that were not granted yet
    if (queue.topic == topic) tell(self, state.owners.release(popping_members(), {queue}));
}

} // namespace

void prepare_as_lane(pointer self, const prepare_lane& request) {
  auto& state = self->state;
  commit_pops(self);
  for (const auto& start : request.starts)
    if (state.offsets.find(start.queue).offset == no_offset) state.offsets.commit(start);
  for (const auto& end : request.replayed)
    if (state.offsets.merge(end, offset_table::precedence::higher)) end_popping(self, end.queue);
  tell_offsets(self);
  if (!state.handed_over.empty()) schedule_rebalance(self);
  std::erase_if(state.handed_over, [&](const auto& one) {
    if (request.handed_over.contains(one.first)) return false;
    end_handover(self, one.first);
    return true;
  });
  const auto now = self->clock().now();
  for (const auto& topic : request.handed_over) {
    const auto since = state.handed_over.try_emplace(topic, now).first;
    take_from_members(self, topic, now - since->second);
  }
}

} // namespace cafmq::consumers
