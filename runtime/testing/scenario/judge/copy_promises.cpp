#include <algorithm>
#include <map>

#include "runtime/testing/scenario/judge/finding.hpp"
#include "runtime/testing/scenario/judge/promises.hpp"
#include "runtime/testing/scenario/report/event_sentence.hpp"

namespace cafmq::scenario {

namespace {

/// How far the slaves of each broker name were, and when.
class copy_marks {
public:
  explicit copy_marks(const evidence& seen) {
    for (const auto& event : seen.events)
      if (event.what == happening::copied)
        marks_[broker_name_of(seen.of, seen.processes[event.process])].push_back(
          {event.at, event.position});
  }

  /// Whether a slave had said by then that it has the message.
  bool have(const message_fate& message, std::string_view broker) const {
    const auto known = marks_.find(broker);
    return known != marks_.end() && std::ranges::any_of(known->second, [&](const mark& one) {
             return one.at >= message.sent_at && one.at <= message.told_at
                    && one.position > message.position;
           });
  }

private:
  struct mark {
    story_time at;
    std::int64_t position;
  };
  std::map<std::string, std::vector<mark>, std::less<>> marks_;
};

bool wait_for_one_copy(const evidence& seen, const queue_fate& queue) {
  const auto role = std::ranges::find(seen.of.brokers, queue.broker, &broker_role::name);
  return seen.of.controllers == 0 && role != seen.of.brokers.end()
         && setting(role->settings, "brokerRole") == "SYNC_MASTER";
}

} // namespace

verdict synchronous_sends_are_copied(const evidence& seen) {
  finding alone;
  const copy_marks marks{seen};
  for (const auto& message : seen.messages) {
    if (message.outcome != send_outcome::acknowledged || !message.was_copied
        || message.queue == unknown || message.position < 0)
      continue;
    const auto& queue = seen.queue(message.queue);
    if (!wait_for_one_copy(seen, queue) || marks.have(message, queue.broker)) continue;
    alone.add(message.told_at, queue.broker, [&] {
      return "message " + std::string{message.name} + " was acknowledged at "
             + moment_text(message.told_at) + ", and no slave had it";
    });
  }
  return alone.as("what SYNC_MASTER acknowledges is copied");
}

verdict only_the_newest_master_acknowledges(const evidence& seen) {
  finding late;
  for (const auto& event : seen.run.events)
    if (event.what == happening::overstepped)
      late.add(event.at, event.who,
               [&] { return sentence(event) + " since before " + moment_text(event.at); });
  return late.as("only the newest master acknowledges");
}

verdict slaves_have_what_their_masters_have(const evidence& seen) {
  finding different;
  for (const auto& copy : seen.run.end.copies)
    if (!copy.difference.empty())
      different.add(seen.run.healed, copy.who, [&] { return copy.who + ": " + copy.difference; });
  return different.as("slaves have the logs of their masters");
}

} // namespace cafmq::scenario
