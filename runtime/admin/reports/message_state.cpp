#include "runtime/admin/reports/message_state.hpp"

#include <algorithm>
#include <tuple>

namespace cafmq {

namespace {

template <class Wanted>
const copy_facts* newest_copy_where(const group_facts& facts, Wanted is_wanted) {
  const copy_facts* newest = nullptr;
  for (const auto& one : facts.copies)
    if (is_wanted(one)
        && (newest == nullptr
            || std::tie(one.stored, one.position) > std::tie(newest->stored, newest->position)))
      newest = &one;
  return newest;
}

/// `unread`: the state before its first delivery. `failures`: before it was stored.
message_mark mark_by_progress(const message_progress& progress, message_state unread,
                              std::int32_t failures) {
  switch (progress.stage) {
    case delivery_stage::unread: return {{}, unread, failures};
    case delivery_stage::held:
      return {{}, message_state::in_flight, failures + std::max(progress.deliveries - 1, 0)};
    case delivery_stage::returned:
      return {{},
              message_state::comes_again,
              failures + progress.deliveries,
              progress.visible_at,
              "its consumer may instead have asked for more time"};
    case delivery_stage::finished: return {{}, message_state::consumed, failures};
  }
  return {{}, message_state::unknown};
}

/// Of the deliveries of one record.
struct finished_pass {
  /// When the last pass began that is known to have finished it; 0 for the first.
  std::optional<wall_time_ms> began;
  wall_time_ms unknown_until = 0; ///< another one may have begun until then, and have finished it
};

finished_pass last_pass_of(const pass_history& passes, delivery_stage stage) {
  if (stage != delivery_stage::finished || passes.is_skipped)
    return {passes.finished_in, passes.unknown_until};
  if (passes.skips_unknown_until == 0 || passes.skips_unknown_until < passes.replayed_at)
    return {passes.replayed_at,
            passes.replayed_at > passes.unknown_until ? 0 : passes.unknown_until};
  return {passes.finished_in,
          std::max({passes.unknown_until, passes.replayed_at, wall_time_ms{1}})};
}

message_mark unknown_after_reset(std::int32_t failures) {
  return {{},
          message_state::unknown,
          failures,
          0,
          "the group has passed it, and the record of its starts and resets does not tell whether "
          "it has consumed it"};
}

/// Pre: the group's offset has passed the record, and no later copy shows a failure.
message_mark mark_by_passes(const pass_history& passes, std::int32_t failures) {
  const auto last = last_pass_of(passes, delivery_stage::finished);
  if (last.began) return {{}, message_state::consumed, failures};
  return last.unknown_until > 0 ? unknown_after_reset(failures)
                                : message_mark{{}, message_state::skipped, failures};
}

message_mark mark_by_copy(const copy_facts& copy) {
  const auto unread = copy.is_resent      ? message_state::resent
                      : copy.failures > 0 ? message_state::comes_again
                                          : message_state::waits;
  if (copy.where == copy_facts::place::scheduled) return {{}, unread, copy.failures, copy.due};
  if (copy.where == copy_facts::place::retry_topic)
    return is_pending(copy) ? mark_by_progress(copy.progress, unread, copy.failures)
                            : mark_by_passes(copy.passes, copy.failures);
  if (copy.decision == dead_letter_state::discarded)
    return {{}, message_state::skipped, copy.failures, 0, {}, true};
  const bool waits = copy.decision == dead_letter_state::waiting;
  return {{}, waits ? message_state::given_up : message_state::resent, copy.failures};
}

message_mark mark_by_members(const broadcast_counts& counts) {
  if (counts.consumed == counts.members) return {{}, message_state::consumed};
  const auto state = counts.waiting > 0     ? message_state::waits
                     : counts.in_flight > 0 ? message_state::in_flight
                                            : message_state::unknown;
  auto detail = std::to_string(counts.consumed) + " of its " + std::to_string(counts.members)
                + " broadcasting members are known to have consumed it";
  if (counts.consumed + counts.waiting + counts.in_flight < counts.members)
    detail += "; members keep their own offsets, and not all report them";
  return {{}, state, 0, 0, std::move(detail)};
}

message_mark mark_without_copies(const group_facts& facts) {
  switch (facts.excluded) {
    case exclusion::filtered: return {{}, message_state::filtered};
    case exclusion::other_lane: return {{}, message_state::other_lane};
    case exclusion::unknown_lane: return {{}, message_state::passed};
    case exclusion::skipped:
      return facts.passes.unknown_until > 0 ? unknown_after_reset(0)
                                            : message_mark{{}, message_state::skipped};
    case exclusion::none: break;
  }
  return mark_by_passes(facts.passes, 0);
}

bool is_waiting_dead_letter(const copy_facts& copy) {
  return copy.where == copy_facts::place::dead_letters
         && copy.decision == dead_letter_state::waiting;
}

/// Only the absence of a later copy shows that a delivery has succeeded.
message_mark if_proven(const group_facts& facts, const message_mark& mark) {
  if (!facts.may_lack_copies
      || (mark.state != message_state::consumed && mark.state != message_state::resent))
    return mark;
  return {{},
          message_state::unknown,
          mark.failures,
          0,
          "it was consumed or has failed; the group's retries or dead letters of that time were "
          "deleted, or have expired"};
}

/// By `last`, the newest copy, unless a reset has had the message or a retry delivered again since.
message_mark mark_after_replays(const group_facts& facts, const copy_facts& last) {
  std::vector<finished_pass> passes;
  if (facts.progress && (facts.excluded == exclusion::none || facts.excluded == exclusion::skipped))
    passes.push_back(last_pass_of(facts.passes, facts.progress->stage));
  for (const auto& one : facts.copies)
    if (one.where == copy_facts::place::retry_topic)
      passes.push_back(last_pass_of(one.passes, one.progress.stage));
  if (std::ranges::any_of(passes,
                          [&](const finished_pass& one) { return one.began > last.stored; }))
    return {{}, message_state::consumed, last.failures};
  auto mark = mark_by_copy(last);
  const bool may_be_consumed = std::ranges::any_of(
    passes, [&](const finished_pass& one) { return one.unknown_until > last.stored; });
  return may_be_consumed && mark.state != message_state::consumed
           ? unknown_after_reset(last.failures)
           : mark;
}

/// What is still to happen comes before what has happened. `dead`: the newest one that waits.
message_mark mark_by_deliveries(const group_facts& facts, const copy_facts* dead) {
  const auto& own = facts.progress;
  const auto* last = newest_copy_where(facts, [](const copy_facts&) { return true; });
  // An offset can lag behind a retry that a consumer has got and failed again.
  const auto* pending = newest_copy_where(facts, [&](const copy_facts& one) {
    return is_pending(one)
           && (&one == last || one.progress.stage != delivery_stage::held
               || one.passes.replayed_at > last->stored);
  });
  if (pending != nullptr) return mark_by_copy(*pending);
  const bool may_get_it =
    facts.excluded == exclusion::none || facts.excluded == exclusion::unknown_lane;
  // Likewise behind the message itself.
  const bool has_failed_with_it =
    own && last != nullptr && facts.passes.replayed_at <= last->stored
    && (dead != nullptr || (own->stage == delivery_stage::held && own->deliveries == 0));
  if (own && may_get_it && own->stage != delivery_stage::finished && !has_failed_with_it)
    return mark_by_progress(*own, message_state::waits, 0);
  // A lane also passes the retries that it hands over to its parent.
  const bool is_handed_over = facts.is_lane && facts.excluded != exclusion::none && last != nullptr
                              && last->where == copy_facts::place::retry_topic
                              && facts.excluded != exclusion::filtered
                              && facts.excluded != exclusion::skipped;
  if (last != nullptr && !is_handed_over) {
    auto mark = if_proven(facts, mark_after_replays(facts, *last));
    const bool is_decided =
      mark.state == message_state::consumed || mark.state == message_state::unknown;
    return dead == nullptr || is_decided ? mark : mark_by_copy(*dead);
  }
  if (dead != nullptr) return mark_by_copy(*dead);
  if (!own) return {{}, message_state::unknown, 0, 0, "the message has expired in its topic"};
  return if_proven(facts, mark_without_copies(facts));
}

message_mark mark_by_facts(const group_facts& facts) {
  if (!facts.problem.empty()) return {{}, message_state::unknown, 0, 0, facts.problem};
  if (const auto& own = facts.progress; own && own->broadcast.members > 0)
    return facts.excluded == exclusion::filtered ? message_mark{{}, message_state::filtered}
                                                 : mark_by_members(own->broadcast);
  const auto* dead = newest_copy_where(facts, is_waiting_dead_letter);
  auto mark = mark_by_deliveries(facts, dead);
  mark.has_dead_letter = dead != nullptr;
  // Neither a redelivery nor a reset settles the dead letter.
  if (dead == nullptr || mark.state == message_state::given_up) return mark;
  if (!mark.detail.empty()) mark.detail += "; ";
  mark.detail += mark.state == message_state::consumed
                   ? "it was consumed since it became a dead letter; discard the dead letter, or a "
                     "resend delivers it again"
                   : "its dead letter still waits";
  return mark;
}

message_status status_of_send(const message_facts& facts) {
  if (facts.where == message_facts::place::own_topic)
    return {facts.was_transaction ? send_state::committed : send_state::stored};
  if (facts.is_scheduled) return {send_state::scheduled};
  if (!facts.problem.empty()) return {send_state::unknown, facts.problem};
  if (facts.where == message_facts::place::timer)
    return facts.has_recall
             ? message_status{send_state::recalled}
             : message_status{send_state::unknown,
                              "it is no longer scheduled, and not in its topic; it may have "
                              "expired there, or the topic was deleted"};
  switch (facts.end) {
    case transaction_end::open: return {send_state::open};
    case transaction_end::parked: return {send_state::parked};
    case transaction_end::rolled_back: return {send_state::rolled_back};
    case transaction_end::committed:
      return {send_state::committed,
              "it is not in its topic; it has expired there, or repeats a deduplication key"};
    case transaction_end::gone:
    case transaction_end::moved: break;
  }
  return {send_state::unknown, "its transaction has ended, and no record of the outcome was found"};
}

} // namespace

bool is_pending(const copy_facts& copy) {
  return copy.where == copy_facts::place::scheduled
         || (copy.where == copy_facts::place::retry_topic && !copy.passes.is_skipped
             && copy.progress.stage != delivery_stage::finished);
}

message_status status_of(const message_facts& facts) {
  auto status = status_of_send(facts);
  for (const auto& one : facts.groups) {
    status.groups.push_back(mark_by_facts(one));
    status.groups.back().group = one.group;
  }
  return status;
}

} // namespace cafmq
