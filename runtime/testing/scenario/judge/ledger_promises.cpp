#include <algorithm>
#include <array>
#include <optional>

#include "runtime/testing/scenario/judge/calendar.hpp"
#include "runtime/testing/scenario/judge/destroyed_records.hpp"
#include "runtime/testing/scenario/judge/finding.hpp"
#include "runtime/testing/scenario/judge/ledger.hpp"
#include "runtime/testing/scenario/judge/retention_rules.hpp"
#include "runtime/testing/scenario/report/event_sentence.hpp"

namespace cafmq::scenario {

namespace {

using ledger = std::vector<ledger_entry>;

/// `90 consumed, 4 expired`
std::string balance_of(const ledger& entries) {
  constexpr std::array names{"consumed",    "waiting", "dead-lettered",      "recalled",
                             "rolled back", "expired", "destroyed by a step"};
  std::string text;
  for (std::size_t i = 0; i < names.size(); ++i)
    if (const auto count =
          std::ranges::count(entries, static_cast<disposition>(i), &ledger_entry::result);
        count > 0)
      text += (text.empty() ? "" : ", ") + std::to_string(count) + " " + names[i];
  return text;
}

verdict all_are_accounted_for(const ledger& entries, const story& of) {
  finding lost;
  lost.examine(std::ssize(entries));
  for (const auto& one : entries)
    if (!lost.excuses(of, one.excused_by) && one.result == disposition::lost)
      lost.add(one.acknowledged->at, one.member().group, [&] {
        return "message " + one.sent->message + ", acknowledged at "
               + moment_text(one.acknowledged->at) + ", is lost for " + one.member().group + ": "
               + one.why_lost;
      });
  return lost.as("every acknowledged message is accounted for", balance_of(entries));
}

/// Why a confirmed recall may have had no effect.
std::optional<allowance> reason_to_survive(const ledger_entry& entry, const audit_entry& recall,
                                           const story& of) {
  if (entry.first(audit_entry::kind::stored_twice) != nullptr
      || entry.first(audit_entry::kind::resent_truncated) != nullptr
      || restores_moved_timers(of, recall.at))
    return allowance::recalled_duplicate;
  if (entry.first(audit_entry::kind::recall_lost) != nullptr) return allowance::lost_recall;
  // The recall may have gone to the old site, after the last record that was copied.
  if (has_step(of, {deed::force_site})) return allowance::forced_site;
  return std::nullopt;
}

verdict nothing_withdrawn_is_delivered(const ledger& entries, const story& of) {
  finding wrong;
  for (const auto& one : entries) {
    const auto* begun = one.first(happening::begun);
    const auto* recall = one.first(audit_entry::kind::recalled);
    wrong.examine(recall != nullptr || one.sender().transactions ? 1 : 0);
    if (begun == nullptr) continue;
    const bool is_recalled =
      recall != nullptr && !wrong.excuses(of, reason_to_survive(one, *recall, of));
    const auto* what = one.result == disposition::rolled_back ? "rolled back"
                       : one.sender().is_undecided            ? "never committed"
                       : is_recalled                          ? "recalled"
                                                              : nullptr;
    if (what != nullptr)
      wrong.add(begun->at, begun->who, [&] {
        return "message " + begun->message + " was " + what + ", but delivered at "
               + moment_text(begun->at);
      });
  }
  return wrong.as("no recalled or uncommitted message is delivered");
}

verdict nothing_is_early(const ledger& entries, const story& of, const chronicle& run) {
  constexpr std::chrono::milliseconds rounding{1};
  finding early;
  const calendar time{run};
  for (const auto& one : entries) {
    const auto* begun = one.first(happening::begun);
    if (begun == nullptr) continue;
    early.examine(shortest_delay(of, one.sender()) > story_time{0} ? 1 : 0);
    const auto by =
      shortest_delay(of, one.sender()) - rounding - time.between(one.sent->at, begun->at);
    if (by >= story_time{0}
        && !(by < clock_skew(of, begun->at) && early.excuses(of, allowance::early_timer)))
      early.add(begun->at, begun->who, [&] {
        return "message " + begun->message + ", sent at " + moment_text(one.sent->at)
               + ", was delivered too early, at " + moment_text(begun->at);
      });
  }
  return early.as("no delayed message is early");
}

verdict truncated_records_are_set_aside(const chronicle& run) {
  finding gone;
  // Only a new master makes a replica truncate its log.
  gone.examine(std::ranges::count_if(run.events, [](const event& one) {
    return one.what == happening::leads && one.at > story_time{0};
  }));
  for (const auto& one : run.end.audit)
    if (one.what == audit_entry::kind::not_set_aside)
      gone.add(one.at, one.who, [&] {
        return one.who + " truncated message " + one.message + " before " + moment_text(one.at)
               + " and kept no copy";
      });
  return gone.as("truncated records are set aside");
}

} // namespace

std::vector<verdict> judge_ledger(const story& of, const chronicle& run) {
  const auto entries = make_ledger(of, run);
  return {all_are_accounted_for(entries, of), nothing_withdrawn_is_delivered(entries, of),
          nothing_is_early(entries, of, run), truncated_records_are_set_aside(run)};
}

} // namespace cafmq::scenario
