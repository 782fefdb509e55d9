#include "actors/broker/consumer_group/group_legacy_actor.hpp"

#include <utility>

#include "actors/broker/consumer_group/group_log_actor.hpp"
#include "actors/broker/consumer_group/group_pops_actor.hpp"
#include "actors/rules/lite_rules.hpp"
#include "actors/rules/pop_merging.hpp"
#include "messages/codec/record.hpp"

namespace cafmq::consumers {

namespace {

/// Gathers the commits of a moment into one letter. The metadata store itself writes every
/// flushConsumerOffsetInterval.
constexpr std::chrono::milliseconds save_delay{100};
/// Thousands of messages may be popped at a time, and all are told.
constexpr std::chrono::seconds popped_save_delay{1};

} // namespace

void tell_owners(pointer self) {
  auto& state = self->state;
  if (auto owners = state.machine.take_changed_owners(self->clock().now()))
    self->send(state.parts.metadata_store, std::move(*owners));
}

void tell_offsets(pointer self) {
  auto& state = self->state;
  if (auto jumps = state.machine.take_jumps(); !jumps.empty() && state.parts.note_jumps)
    state.parts.note_jumps(std::move(jumps));
  auto changed = state.machine.take_changed_offsets();
  if (check_may_grant(state)) // after a restart, a refused start would count as granted
    std::erase_if(changed,
                  [&](const auto& one) { return state.machine.has_unconfirmed_start(one.queue); });
  if (!changed.empty())
    self->send(state.parts.metadata_store, save_offsets{state.parts.group, std::move(changed)});
}

void save_soon(pointer self) {
  self->state.progress.outdate();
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
    for (const auto& position : one.offsets)
      if (state.machine.merge(position, rule)) end_popping(self, position.queue);
    for (const auto& popped : one.popped) {
      const auto open = state.pops.queues.find(stored_queue_of(popped.queue));
      if (open != state.pops.queues.end() && open->second.lite() != nullptr) continue;
      close_popped(self, popped.queue);
      merge_pops(state.parts.popped, popped, theirs.is_newer);
      publish_finished(state.pops, state.parts, state.machine.offsets(), popped.queue);
    }
  }
  apply_effects(self);
}

} // namespace cafmq::consumers
