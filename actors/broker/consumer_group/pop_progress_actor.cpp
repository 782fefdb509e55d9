#include <algorithm>
#include <utility>

#include "actors/broker/consumer_group/group_legacy_actor.hpp"
#include "actors/broker/consumer_group/group_lite_actor.hpp"
#include "actors/broker/consumer_group/group_pops_actor.hpp"
#include "actors/broker/consumer_group/pop_memory_actor.hpp"
#include "actors/broker/consumer_group/pop_selection_actor.hpp"
#include "actors/broker/consumer_group/pop_steps_actor.hpp"

// How the progress of popped queues is saved, and how they are closed.

namespace cafmq::consumers {

namespace {

/// Without members that say so, pops in the last minute count.
constexpr std::chrono::minutes idle_limit{1};

pop_progress progress_of(pointer self, const local_queue& queue, const popped_state::one_queue& of,
                         bool is_open) {
  auto result = of.content.progress(queue, self->clock().now(), self->state.parts.clock());
  result.unsaved_epoch = of.unsaved.epoch_for(result.next, is_open ? log_epoch_of(self->state) : 0);
  return result;
}

/// The queue is free for other members.
void give_back(pointer self, const local_queue& queue) {
  auto& state = self->state;
  if (state.pops.queues.erase(queue) > 0)
    tell(self, state.owners.release(popping_members(), {queue}));
  state.pops.is_unsaved = true;
  save_soon(self);
  schedule_rebalance(self);
}

void forget_progress(consumer_group_state& state, const local_queue& queue) {
  std::erase_if(state.parts.popped, [&](const auto& known) { return known.queue == queue; });
}

} // namespace

void commit_pops(pointer self) {
  auto& state = self->state;
  for (auto& [queue, of] : state.pops.queues) {
    if (!std::exchange(of.is_changed, false)) continue;
    state.pops.is_unsaved = true;
    commit_popped(self, queue, of.content.committed(), of.content.history());
  }
}

void save_pops(pointer self, bool is_last) {
  auto& state = self->state;
  commit_pops(self);
  state.pops.is_unsaved |= is_last && !state.pops.queues.empty();
  if (!std::exchange(state.pops.is_unsaved, false)) return;
  tell_offsets(self); // pops that are ahead of the stored offset would count as reset
  save_popped all{state.parts.group, {}};
  for (const auto& [queue, of] : state.pops.queues)
    all.popped.push_back(progress_of(self, queue, of, !is_last || state.pops.has_successor));
  for (const auto& known : state.parts.popped) // nobody has popped there since
    if (!state.pops.queues.contains(known.queue)) all.popped.push_back(known);
  lite::save_progress(self, all.popped);
  std::ranges::sort(all.popped, {}, &pop_progress::queue);
  self->send(state.parts.metadata_store, std::move(all));
}

void end_popping(pointer self, const local_queue& queue) {
  forget_progress(self->state, queue);
  if (lite::forget_queue(self->state, queue))
    tell(self, self->state.owners.release(popping_members(), {queue}));
  give_back(self, queue);
}

void forget_popped(pointer self, const topic_name& topic, std::int32_t from) {
  std::vector<local_queue> gone;
  for (const auto& [queue, of] : queues_in(self->state.pops, topic))
    if (queue->id.value >= from) gone.push_back(*queue);
  for (const auto& known : self->state.parts.popped)
    if (known.queue.topic == topic && known.queue.id.value >= from) gone.push_back(known.queue);
  for (const auto& queue : lite::known_queues(self->state))
    if (queue.topic == topic && queue.id.value >= from) gone.push_back(queue);
  for (const auto& queue : gone)
    end_popping(self, queue);
}

void keep_popped_queues(pointer self) {
  auto& state = self->state;
  const auto now = self->clock().now();
  const auto is_popping =
    now - state.pops.last_pop < idle_limit
    || std::ranges::any_of(state.membership.members(), [](const auto& member) {
         return member.second.sharing.strategy == popping_strategy;
       });
  std::vector<local_queue> unused;
  for (const auto& [queue, of] : state.pops.queues)
    if (is_popping)
      state.owners.claim(popping_members(), queue, now);
    else
      unused.push_back(queue);
  if (!unused.empty()) commit_pops(self);
  for (const auto& queue : unused)
    close_popped(self, queue);
  limit_read_ahead(state);
}

void close_popped(pointer self, const local_queue& queue) {
  auto& state = self->state;
  if (!state.pops.queues.contains(queue)) return;
  auto progress = progress_of(self, queue, state.pops.queues.at(queue), false);
  forget_progress(state, queue);
  state.parts.popped.push_back(std::move(progress));
  give_back(self, queue);
}

} // namespace cafmq::consumers
