#include <algorithm>
#include <set>

#include "runtime/testing/scenario/judge/finding.hpp"
#include "runtime/testing/scenario/judge/promises.hpp"
#include "runtime/testing/scenario/report/event_sentence.hpp"
#include "runtime/testing/scenario/story_message.hpp"

namespace cafmq::scenario {

namespace {

/// In the end it is in its queue, or was there for a consumer.
bool has_come(const evidence& seen, std::size_t message) {
  return seen.messages[message].copies > 0
         || std::ranges::any_of(seen.audiences, [&](const audience& one) {
              return one.deliveries[message].begun_at.count() >= 0;
            });
}

/// Whether a fault may have taken the message while it waited.
bool may_be_gone(const evidence& seen, const message_fate& message) {
  if (seen.has_slaves(message.waits_at)) {
    const auto members = members_of(seen.of, std::string{message.waits_at});
    const bool is_copied =
      message.was_copied
      && setting(settings_of(seen.of, *members.front()), "brokerRole") == "SYNC_MASTER";
    if (!is_copied) return true; // whoever leads next may not have it
  }
  // A queue that a topic loses goes when all groups have read it: without any, unread.
  const bool has_readers = std::ranges::any_of(
    seen.audiences, [](const audience& one) { return one.is_there && !one.is_choosy; });
  return std::ranges::any_of(seen.losses, [&](const disk_loss& loss) {
    return (loss.what != deed::change_topic || !has_readers) && loss.at >= message.sent_at
           && (loss.broker.empty() || loss.broker == message.waits_at);
  });
}

/// Brokers count whole milliseconds, and a message is sent within one of them.
constexpr story_time started_millisecond = std::chrono::milliseconds{1};

/// By the clocks of all processes together, which a story may change.
bool is_clock_sound(const story& of) {
  return std::ranges::none_of(of.steps,
                              [](const step& one) { return one.what == deed::move_clock; });
}

} // namespace

verdict transactions_end_as_decided(const evidence& seen) {
  finding wrong;
  const auto is_parked = [&](const message_fate& message) {
    return std::ranges::any_of(seen.run.end.audit, [&](const audit_entry& one) {
      return one.what == audit_entry::kind::parked && one.message == message.name;
    });
  };
  for (std::size_t i = 0; i < seen.messages.size(); ++i) {
    const auto& message = seen.messages[i];
    if (!message.has_transaction) continue;
    const bool is_committed = end_of(number_of(message.name)) == transaction_state::commit;
    if (!is_committed && has_come(seen, i))
      wrong.add(message.told_at, message.waits_at, [&] {
        return "message " + std::string{message.name} + " has come, though its transaction was "
               + "rolled back";
      });
    // A message that is not as safe as it should be is rolled back, whatever its number.
    if (is_committed && message.outcome == send_outcome::acknowledged && message.was_synced
        && message.was_copied && !has_come(seen, i) && !may_be_gone(seen, message)
        && !is_parked(message))
      wrong.add(message.told_at, message.waits_at, [&] {
        return "message " + std::string{message.name} + ", committed after "
               + moment_text(message.told_at) + ", has not come";
      });
  }
  return wrong.as("transactions end as decided");
}

verdict replays_bring_everything_again(const evidence& seen) {
  finding missing;
  for (const auto& step : seen.of.steps) {
    if (step.what != deed::replay) continue;
    for (std::size_t who = 0; who < seen.audiences.size(); ++who) {
      const auto& one = seen.audiences[who];
      if (one.group != step.who.front() || one.is_choosy || !one.member.empty()) continue;
      std::set<std::int32_t> again;
      for (const auto& event : seen.events)
        if (event.what == happening::begun && event.at >= step.at && event.message != unknown
            && seen.audience_of[static_cast<std::size_t>(event.process)]
                 == static_cast<std::int32_t>(who))
          again.insert(event.message);
      for (std::size_t i = 0; i < seen.messages.size(); ++i) {
        const auto done_at = one.deliveries[i].done_at;
        if (done_at.count() < 0 || done_at > step.at || seen.messages[i].copies == 0
            || again.contains(static_cast<std::int32_t>(i)))
          continue;
        missing.add(step.at, one.group, [&] {
          return std::string{one.group} + " was moved back at " + moment_text(step.at)
                 + ", and did not get message " + std::string{seen.messages[i].name} + " again";
        });
      }
    }
  }
  return missing.as("groups that are moved back get everything again");
}

verdict delayed_messages_come_in_time(const evidence& seen) {
  finding wrong;
  const bool may_judge_times = is_clock_sound(seen.of);
  for (std::size_t i = 0; i < seen.messages.size(); ++i) {
    const auto& message = seen.messages[i];
    if (message.delay.count() == 0) continue;
    if (message.outcome == send_outcome::acknowledged && !has_come(seen, i)
        && !may_be_gone(seen, message))
      wrong.add(message.told_at, message.waits_at, [&] {
        return "message " + std::string{message.name} + " was acknowledged at "
               + moment_text(message.told_at) + ", and has not come";
      });
    for (const auto& one : seen.audiences) {
      const auto begun = one.deliveries[i].begun_at;
      if (!may_judge_times || begun.count() < 0
          || begun + started_millisecond > message.sent_at + message.delay)
        continue;
      wrong.add(begun, one.group, [&] {
        return "message " + std::string{message.name} + ", sent at " + moment_text(message.sent_at)
               + ", came too early, at " + moment_text(begun);
      });
    }
  }
  return wrong.as("delayed messages come in time");
}

} // namespace cafmq::scenario
