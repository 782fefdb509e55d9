#include <algorithm>
#include <set>

#include "runtime/testing/scenario/judge/destroyed_records.hpp"
#include "runtime/testing/scenario/judge/finding.hpp"
#include "runtime/testing/scenario/judge/loss_rules.hpp"
#include "runtime/testing/scenario/judge/promises.hpp"
#include "runtime/testing/scenario/judge/timeout_rules.hpp"
#include "runtime/testing/scenario/report/event_sentence.hpp"
#include "runtime/testing/scenario/story_message.hpp"

namespace cafmq::scenario {

namespace {

bool reopens_lane(const story& of) {
  const auto closed = std::ranges::find(of.steps, deed::close_lane, &step::what);
  return std::ranges::count(closed, of.steps.end(), deed::set_lane, &step::what) > 0;
}

/// In the end it is in its queue, or was there for a consumer.
bool has_come(const evidence& seen, std::size_t message) {
  return seen.messages[message].copies > 0
         || std::ranges::any_of(seen.audiences, [&](const audience& one) {
              return one.deliveries[message].begun_at.count() >= 0;
            });
}

/// Why a message may have vanished while it waited, or on its way into its queue.
std::optional<allowance> reason_to_vanish(const evidence& seen, const message_fate& message) {
  // A queue that a topic loses goes when all groups have read it: without any, unread.
  const auto& topic = seen.role_of(message).topic;
  const bool has_readers = std::ranges::any_of(seen.audiences, [&](const audience& one) {
    return seen.is_wanted(one, message) && one.is_there && !one.is_choosy;
  });
  if (!has_readers && std::ranges::any_of(seen.losses, [&](const disk_loss& loss) {
        return loss.what == deed::change_topic && loss.topic == topic;
      }))
    return allowance::removed_queue;
  if (const auto why = loss_rules{seen}.reason_to_be_gone(message)) return why;
  for (const auto* one : message.audit)
    if (one->what == audit_entry::kind::destroyed && one->who.empty())
      if (const auto why = reason_to_miss(*one, seen.of))
        return message.is_confirmed() ? why : allowance::unconfirmed_send;
  if (seen.may_hide_damage(message.waits_at, message.sent_at)) return allowance::corrupt_record;
  return std::nullopt;
}

/// Brokers count whole milliseconds, and a message is sent within one of them.
constexpr story_time started_millisecond = std::chrono::milliseconds{1};

} // namespace

verdict transactions_end_as_decided(const evidence& seen) {
  finding wrong;
  const auto is_parked = [&](const message_fate& message) {
    return std::ranges::any_of(seen.run.end.audit,
                               [&](const audit_entry& one) {
                                 return one.what == audit_entry::kind::parked
                                        && one.message == message.name;
                               })
           && may_stay_undecided(seen.of, {seen.of, seen.run}, seen.processes[message.sender],
                                 message.sent_at, message.told_at);
  };
  for (std::size_t i = 0; i < seen.messages.size(); ++i) {
    const auto& message = seen.messages[i];
    if (!message.has_transaction) continue;
    wrong.examine();
    const bool is_committed = end_of(number_of(message.name)) == transaction_state::commit;
    if (!is_committed && has_come(seen, i))
      wrong.add(message.told_at, message.waits_at, [&] {
        return "message " + std::string{message.name}
               + " was delivered, but its transaction was rolled back";
      });
    // A message that is not as safe as it should be is rolled back, whatever its number.
    if (is_committed && message.outcome == send_outcome::acknowledged && message.is_confirmed()
        && !has_come(seen, i)
        && !wrong.excuses(seen.of, is_parked(message) ? allowance::parked_transaction
                                                      : reason_to_vanish(seen, message)))
      wrong.add(message.told_at, message.waits_at, [&] {
        return "message " + std::string{message.name} + ", committed after "
               + moment_text(message.told_at) + ", was never delivered";
      });
  }
  return wrong.as("transactions end as decided");
}

verdict replays_bring_everything_again(const evidence& seen) {
  finding missing;
  for (const auto& step : seen.of.steps) {
    const auto leaves_it_out = [&](const event& one) {
      return one.step == &step - seen.of.steps.data() && one.text.starts_with(left_out_text);
    };
    if (step.what != deed::replay || std::ranges::any_of(seen.run.events, leaves_it_out)) continue;
    for (std::size_t who = 0; who < seen.audiences.size(); ++who) {
      const auto& one = seen.audiences[who];
      if (one.group != step.who.front() || one.is_choosy || !one.member.empty()) continue;
      // What a closed lane has handed over is the lane's again once it is reopened.
      if (one.has_lanes && reopens_lane(seen.of)) continue;
      std::set<std::int32_t> again;
      for (const auto& event : seen.events)
        if (event.what == happening::begun && event.at >= step.at && event.message != unknown
            && seen.audience_of[static_cast<std::size_t>(event.process)]
                 == static_cast<std::int32_t>(who))
          again.insert(event.message);
      for (std::size_t i = 0; i < seen.messages.size(); ++i) {
        const auto done_at = one.deliveries[i].done_at;
        if (done_at.count() < 0 || done_at > step.at || seen.messages[i].copies == 0) continue;
        missing.examine();
        if (again.contains(static_cast<std::int32_t>(i))) continue;
        missing.add(step.at, one.group, [&] {
          return std::string{one.group} + " was reset at " + moment_text(step.at)
                 + ", but did not get message " + std::string{seen.messages[i].name} + " again";
        });
      }
    }
  }
  return missing.as("groups that are moved back get everything again");
}

verdict delayed_messages_come_in_time(const evidence& seen) {
  finding wrong;
  for (std::size_t i = 0; i < seen.messages.size(); ++i) {
    const auto& message = seen.messages[i];
    if (message.delay.count() == 0) continue;
    wrong.examine();
    if (message.outcome == send_outcome::acknowledged && !has_come(seen, i)
        && !wrong.excuses(seen.of, reason_to_vanish(seen, message)))
      wrong.add(message.told_at, message.waits_at, [&] {
        return "message " + std::string{message.name} + " was acknowledged at "
               + moment_text(message.told_at) + ", but was never delivered";
      });
    for (const auto& one : seen.audiences) {
      const auto begun = one.deliveries[i].begun_at;
      const auto early = message.sent_at + message.delay - started_millisecond - begun;
      if (begun.count() < 0 || early < story_time{0}
          || (early < clock_skew(seen.of, begun) && wrong.excuses(seen.of, allowance::early_timer)))
        continue;
      wrong.add(begun, one.group, [&] {
        return "message " + std::string{message.name} + ", sent at " + moment_text(message.sent_at)
               + ", was delivered too early, at " + moment_text(begun);
      });
    }
  }
  return wrong.as("delayed messages come in time");
}

} // namespace cafmq::scenario
