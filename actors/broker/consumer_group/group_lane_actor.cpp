#include "actors/broker/consumer_group/group_lane_actor.hpp"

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
  for (const auto& queue : state.machine.owners().claimed()) {
    const auto owner = state.machine.owners().owner_of(queue);
    if (queue.topic != topic || !state.machine.is_choosing(owner.client)) continue;
    const auto given = state.parts.given ? state.parts.given(queue) : queue_offset{};
    const bool is_idle = given.value > 0 && state.machine.offsets().find(queue).offset >= given;
    if (is_idle || (is_overdue && !state.machine.owners().is_locked(queue)))
      state.machine.end_claim(owner, queue);
  }
  for (const auto& [queue, of] : queues_in(state.pops, topic))
    if (is_overdue)
      of->content().expire_others(handover_attempt, state.machine.membership().members().empty()
                                                      || waited > ordered_handover_grace);
}

void end_handover(pointer self, const topic_name& topic) {
  auto& state = self->state;
  commit_pops(self);
  for (const auto& [queue, of] : queues_in(state.pops, topic))
    close_popped(self, local_queue{*queue});
  for (const auto& queue :
       state.machine.owners().claimed()) // also claims that were not granted yet
    if (queue.topic == topic) state.machine.end_claim(popping_members(), queue);
}

} // namespace

void prepare_as_lane(pointer self, const prepare_lane& request) {
  auto& state = self->state;
  commit_pops(self);
  for (const auto& start : request.starts)
    state.machine.start_at(start);
  for (const auto& end : request.replayed)
    if (state.machine.merge(end, offset_table::precedence::higher)) end_popping(self, end.queue);
  tell_offsets(self);
  for (const auto& [topic, since] : state.machine.handed_over())
    if (!request.handed_over.contains(topic)) end_handover(self, topic);
  const auto now = self->clock().now();
  state.machine.hand_over(request.handed_over, now);
  for (const auto& [topic, since] : state.machine.handed_over())
    take_from_members(self, topic, now - since);
  apply_effects(self);
}

} // namespace cafmq::consumers
