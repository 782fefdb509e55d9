#include "actors/broker/consumer_group/group_legacy_actor.hpp"

#include <algorithm>
#include <utility>

#include "actors/broker/consumer_group/group_pops_actor.hpp"
#include "actors/rules/lite_rules.hpp"
#include "actors/rules/pop_merging.hpp"
#include "messages/codec/record.hpp"
#include "messages/names.hpp"

namespace cafmq::consumers {

namespace {

/// Gathers the commits of a moment into one letter. The metadata store itself writes every
/// flushConsumerOffsetInterval.
constexpr std::chrono::milliseconds save_delay{100};
/// Thousands of messages may be popped at a time, and all are told.
constexpr std::chrono::seconds popped_save_delay{1};

/// An entry without a client: the queue was reset, and nobody has had it since.
bool is_reset_mark(const queue_owner& one) { return one.client.value.empty(); }

/// When all members are lost at once, it is more likely that this broker is cut off: they go on
/// elsewhere, with the queues that they had.
std::vector<queue_owner> owners_to_save(consumer_group_state& state) {
  const bool broadcasts = state.membership.model() == message_model::broadcasting;
  const bool has_members = !state.membership.members().empty();
  state.restarted.forget_topics([&](const topic_name& topic) {
    return (has_members && !broadcasts) || !was_deleted(state, topic);
  });
  if (!has_members && (state.is_deserted || !state.restarted.empty())) return state.saved_owners;
  if (broadcasts) return state.restarted.saved();
  auto owners = state.owners.owners();
  for (auto& one : state.former.waiting())
    if (state.owners.state_of(one.queue) == ownership_table::state::free)
      owners.push_back(std::move(one));
  return owners;
}

} // namespace

void tell_owners(pointer self) {
  auto& state = self->state;
  auto owners = owners_to_save(state);
  std::erase_if(owners, is_reset_mark);
  std::erase_if(state.unowned_resets,
                [&](const local_queue& queue) { return state.owners.is_in_use(queue); });
  for (const auto& queue : state.unowned_resets)
    owners.push_back({queue, {}});
  // A mark comes first, so that earlier releases take the real owner behind it.
  std::stable_sort(owners.begin(), owners.end(), [](const auto& x, const auto& y) {
    return x.queue != y.queue ? x.queue < y.queue : is_reset_mark(x) && !is_reset_mark(y);
  });
  if (owners == state.saved_owners) return;
  state.saved_owners = owners;
  self->send(state.parts.metadata_store, save_owners{state.parts.group, std::move(owners)});
}

void note_start(consumer_group_state& state, const local_queue& queue, queue_offset start) {
  if (start.value > 0 && start > state.parts.bounds(queue).min)
    note_skipped(state, queue, {}, start);
}

void note_skipped(consumer_group_state& state, const local_queue& queue, queue_offset from,
                  queue_offset end) {
  if (state.parts.note_skipped && !queue.topic.value.starts_with(light_prefix))
    state.skipped.push_back({queue.topic, queue.id, from, end, state.parts.clock()});
}

void tell_offsets(pointer self) {
  auto& state = self->state;
  if (!state.skipped.empty()) state.parts.note_skipped(std::exchange(state.skipped, {}));
  if (!state.offsets.has_changes()) return;
  self->send(state.parts.metadata_store,
             save_offsets{state.parts.group, state.offsets.take_changes()});
}

void save_soon(pointer self) {
  if (std::exchange(self->state.is_save_due, true)) return;
  self->state.unsaved_since = self->clock().now();
  self->delayed_send(self, save_delay, save_changes{});
}

void note_pop(pointer self, popped_state::one_queue& of, const popped_messages& given) {
  constexpr std::chrono::minutes margin{1};
  of.is_changed = true;
  save_soon(self);
  if (of.lite() != nullptr) return; // retention keeps no messages for lite topics
  const auto oldest = check_record(given.records.span()).record;
  const auto& parts = self->state.parts;
  const std::chrono::milliseconds age{parts.clock() - oldest.store_timestamp};
  const auto own =
    parts.retention ? parts.retention({{std::string{oldest.topic}}, oldest.queue}) : std::nullopt;
  if (age + margin < own.value_or(self->state.pops.retention)) return;
  save_pops(self);
}

void save(pointer self) {
  auto& state = self->state;
  state.is_save_due = false;
  commit_pops(self);
  // The process was suspended, and what was popped before may be about to expire.
  if (self->clock().now() - state.unsaved_since > std::chrono::minutes{1}) save_pops(self);
  if (state.pops.is_unsaved && !std::exchange(state.pops.is_save_due, true))
    self->delayed_send(self, popped_save_delay, save_popped_soon{});
  tell_offsets(self);
  tell_owners(self);
}

void merge(pointer self, const merge_progress& theirs) {
  auto& state = self->state;
  const auto rule =
    theirs.is_newer ? offset_table::precedence::theirs : offset_table::precedence::higher;
  for (const auto& one : theirs.groups) {
    if (one.group != state.parts.group) continue;
    commit_pops(self);
    for (const auto& position : one.offsets) {
      if (!state.offsets.merge(position, rule)) continue;
      state.progress.moved(position.queue, self->clock().now());
      end_popping(self, position.queue);
    }
    for (const auto& popped : one.popped) {
      const auto open = state.pops.queues.find(stored_queue_of(popped.queue));
      if (open != state.pops.queues.end() && open->second.lite() != nullptr) continue;
      close_popped(self, popped.queue);
      merge_pops(state.parts.popped, popped, theirs.is_newer);
    }
  }
  if (state.offsets.has_changes()) save_soon(self);
}

void await_former_owners(pointer self, const broker_config& config) {
  auto& state = self->state;
  auto owners = state.saved_owners = state.parts.former_owners;
  for (const auto& one : owners)
    if (is_reset_mark(one)) state.unowned_resets.insert(one.queue);
  state.reset_queues = state.unowned_resets;
  if (!state.reset_queues.empty()) state.resets_inherited = state.parts.clock();
  std::erase_if(owners, is_reset_mark);
  if (owners.empty()) return;
  const former_owners::time_limits limits{.locked = config.rebalance_lock_max_live_time};
  state.former = former_owners{owners, limits, self->clock().now()};
  state.restarted = broadcast_readers{owners};
  self->delayed_send(self, limits.settling, rebalance{});
  if (std::any_of(owners.begin(), owners.end(), [](const auto& one) { return one.is_locked; }))
    self->delayed_send(self, limits.locked, rebalance{});
}

} // namespace cafmq::consumers
