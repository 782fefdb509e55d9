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

message_mark mark_by_copy(const copy_facts& copy) {
  const auto unread = copy.is_resent      ? message_state::resent
                      : copy.failures > 0 ? message_state::comes_again
                                          : message_state::waits;
  if (copy.where == copy_facts::place::scheduled) return {{}, unread, copy.failures, copy.due};
  if (copy.where == copy_facts::place::retry_topic)
    return copy.is_skipped ? message_mark{{}, message_state::skipped, copy.failures}
                           : mark_by_progress(copy.progress, unread, copy.failures);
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

message_state state_by_exclusion(exclusion why) {
  switch (why) {
    case exclusion::filtered: return message_state::filtered;
    case exclusion::other_lane: return message_state::other_lane;
    case exclusion::unknown_lane: return message_state::passed;
    case exclusion::skipped: return message_state::skipped;
    case exclusion::none: break;
  }
  return message_state::consumed;
}

bool is_waiting_dead_letter(const copy_facts& copy) {
  return copy.where == copy_facts::place::dead_letters
         && copy.decision == dead_letter_state::waiting;
}

/// A redelivery does not settle the dead letter. `last`: the newest copy.
message_mark mark_by_dead_letter(const copy_facts& dead, const copy_facts& last,
                                 bool may_lack_copies) {
  auto mark = mark_by_copy(dead);
  if (last.where == copy_facts::place::retry_topic && !last.is_skipped && !may_lack_copies)
    mark.detail = "it was redelivered and consumed since; discard the dead letter, or a resend "
                  "delivers it again";
  return mark;
}

/// What is still to happen comes before what has happened.
message_mark mark_by_facts(const group_facts& facts) {
  if (!facts.problem.empty()) return {{}, message_state::unknown, 0, 0, facts.problem};
  const auto& own = facts.progress;
  if (own && own->broadcast.members > 0)
    return facts.excluded == exclusion::filtered ? message_mark{{}, message_state::filtered}
                                                 : mark_by_members(own->broadcast);
  const auto* last = newest_copy_where(facts, [](const copy_facts&) { return true; });
  // An offset can lag behind a retry that a consumer has got and failed again.
  const auto* pending = newest_copy_where(facts, [&](const copy_facts& one) {
    return is_pending(one) && (&one == last || one.progress.stage != delivery_stage::held);
  });
  const auto* dead = newest_copy_where(facts, is_waiting_dead_letter);
  if (pending != nullptr) {
    auto mark = mark_by_copy(*pending);
    if (dead != nullptr && mark.detail.empty()) mark.detail = "its dead letter still waits";
    return mark;
  }
  if (dead != nullptr) return mark_by_dead_letter(*dead, *last, facts.may_lack_copies);
  // Only the absence of a later copy shows that a delivery has succeeded.
  const auto if_proven = [&](const message_mark& mark) -> message_mark {
    if (!facts.may_lack_copies
        || (mark.state != message_state::consumed && mark.state != message_state::resent))
      return mark;
    return {{},
            message_state::unknown,
            mark.failures,
            0,
            "it was consumed or has failed; the group's retries or dead letters of that time were "
            "deleted, or have expired"};
  };
  const bool may_get_it =
    facts.excluded == exclusion::none || facts.excluded == exclusion::unknown_lane;
  const bool has_failed_with_it =
    own && last != nullptr && own->stage == delivery_stage::held && own->deliveries == 0;
  if (own && may_get_it && own->stage != delivery_stage::finished && !has_failed_with_it)
    return mark_by_progress(*own, message_state::waits, 0);
  // A lane also passes the retries that it hands over to its parent.
  const bool is_handed_over = facts.is_lane && facts.excluded != exclusion::none && last != nullptr
                              && last->where == copy_facts::place::retry_topic
                              && facts.excluded != exclusion::filtered
                              && facts.excluded != exclusion::skipped;
  if (last != nullptr && !is_handed_over) return if_proven(mark_by_copy(*last));
  if (!own) return {{}, message_state::unknown, 0, 0, "the message has expired in its topic"};
  return if_proven({{}, state_by_exclusion(facts.excluded)});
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
         || (copy.where == copy_facts::place::retry_topic && !copy.is_skipped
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
