#include <algorithm>
#include <array>
#include <optional>

#include "messages/delay.hpp"
#include "runtime/testing/scenario/judge/calendar.hpp"
#include "runtime/testing/scenario/judge/destroyed_records.hpp"
#include "runtime/testing/scenario/judge/finding.hpp"
#include "runtime/testing/scenario/judge/ledger.hpp"
#include "runtime/testing/scenario/judge/outages.hpp"
#include "runtime/testing/scenario/judge/retention_rules.hpp"
#include "runtime/testing/scenario/report/event_sentence.hpp"
#include "runtime/testing/scenario/story_message.hpp"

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
  return std::nullopt;
}

verdict nothing_withdrawn_is_delivered(const ledger& entries, const story& of) {
  finding wrong;
  for (const auto& one : entries) {
    const auto* begun = one.first(happening::begun);
    if (begun == nullptr) continue;
    const auto* recall = one.first(audit_entry::kind::recalled);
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

/// By the shortest of the tables of delay levels that the brokers have had.
story_time shortest_delay(const story& of, const sender_role& sender) {
  const auto [name, value] = delay_property(sender.delay);
  const auto level = name == property::delay ? std::stoi(value) : sender.delay_level;
  if (level == 0) return sender.delay;
  std::vector<delay_levels> tables;
  for (const auto& table : values_of(of, "messageDelayLevel"))
    tables.push_back(delay_levels::parse(table).value_or(delay_levels{}));
  auto shortest = story_time::max();
  for (const auto& at_send : tables) // a short table stores it on its last level
    for (const auto& later : tables)
      shortest = std::min<story_time>(shortest, later.delay(at_send.capped(level)));
  return shortest;
}

verdict nothing_is_early(const ledger& entries, const story& of, const chronicle& run) {
  constexpr std::chrono::milliseconds rounding{1};
  finding early;
  const calendar time{run};
  for (const auto& one : entries) {
    const auto* begun = one.first(happening::begun);
    if (begun == nullptr) continue;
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

/// Whether the group was reset, its master's store was changed or full when the master stopped, or
/// the group consumed from a slave.
bool may_go_back(const audit_entry& commit, const event& again, const story& of,
                 const chronicle& run) {
  const auto explains = [&](const step& one) {
    if (one.at > again.at) return false;
    if (one.what == deed::replay) return std::ranges::count(one.who, commit.who) > 0;
    return one.at >= commit.at
           && (one.what == deed::delete_topic || one.what == deed::join_controllers
               || (loses_metadata(one.what)
                   && std::ranges::count(one.who, commit.place.broker) > 0));
  };
  const auto prevents_saving = [&](const outage& one) {
    return !one.is_freeze && one.process == commit.place.broker && one.from <= commit.at
           && one.to >= commit.at;
  };
  if (std::ranges::any_of(of.steps, explains)
      || std::ranges::any_of(stalls_of(of, run), prevents_saving))
    return true;
  const auto replaces_log = [&](const audit_entry& one) {
    return one.what == audit_entry::kind::set_aside && one.who == commit.place.broker
           && one.at >= commit.at && one.at <= again.at;
  };
  if (std::ranges::any_of(run.end.audit, replaces_log)) return true;
  bool has_master = false;
  for (const auto& one : run.events) {
    if (one.at < commit.at || one.at > again.at) continue;
    if (one.what == happening::leads && one.who == commit.place.broker) has_master = true;
    if (one.what == happening::stands_in) has_master = false;
    if (one.what == happening::took_queue && !has_master
        && members_of(of, commit.place.broker).size() > 1)
      return true;
    if (&one == &again) break;
  }
  return !has_master && members_of(of, commit.place.broker).size() > 1;
}

verdict offsets_do_not_go_back(const story& of, const chronicle& run) {
  finding repeated;
  for (const auto& commit : run.end.audit) {
    if (commit.what != audit_entry::kind::committed) continue;
    const auto is_repeat = [&](const event& one) {
      if (one.what != happening::begun || one.at <= commit.at) return false;
      auto place = one.place;
      place.offset = commit.place.offset;
      const auto& consumer = *std::ranges::find(of.clients, one.who, &client_role::name);
      return one.place.offset < commit.place.offset && place == commit.place
             && std::get<member_role>(consumer.does).group == commit.who;
    };
    const auto again = std::ranges::find_if(run.events, is_repeat);
    if (again != run.events.end()
        && !(may_go_back(commit, *again, of, run)
             && repeated.excuses(of, allowance::offset_rollback)))
      repeated.add(again->at, commit.who, [&] {
        return commit.who + " had committed message " + again->message
               + " when its master stopped at " + moment_text(commit.at) + ", and got it again at "
               + moment_text(again->at);
      });
  }
  return repeated.as("committed offsets do not go back");
}

verdict truncated_records_are_set_aside(const chronicle& run) {
  finding gone;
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
          nothing_is_early(entries, of, run), offsets_do_not_go_back(of, run),
          truncated_records_are_set_aside(run)};
}

} // namespace cafmq::scenario
