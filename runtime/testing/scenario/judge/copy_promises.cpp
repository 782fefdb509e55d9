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

  bool have(const event& retry, std::string_view broker) const {
    const auto known = marks_.find(broker);
    return known != marks_.end() && std::ranges::any_of(known->second, [&](const mark& one) {
             return one.at <= retry.at && one.position > retry.position;
           });
  }

private:
  struct mark {
    story_time at;
    std::int64_t position;
  };
  std::map<std::string, std::vector<mark>, std::less<>> marks_;
};

} // namespace

/// With controllers the in-sync set may shrink to the master, unless minInSyncReplicas forbids it.
bool waits_for_a_slave(const evidence& seen, std::string_view broker) {
  const auto role = std::ranges::find(seen.of.brokers, broker, &broker_role::name);
  if (role == seen.of.brokers.end()) return false;
  const auto settings = settings_in_force(seen.of, *role);
  if (setting(settings, "brokerRole") != "SYNC_MASTER") return false;
  const auto minimum = setting(settings, "minInSyncReplicas");
  return seen.of.controllers == 0 || (!minimum.empty() && minimum != "1");
}

verdict synchronous_sends_are_copied(const evidence& seen) {
  finding alone;
  const copy_marks marks{seen};
  const auto* advice = std::ranges::count(values_of(seen.of, "brokerRole"), "ASYNC_MASTER") > 0
                         ? "; check that each replica has brokerRole=SYNC_MASTER"
                         : "";
  for (const auto& message : seen.messages) {
    if (message.outcome != send_outcome::acknowledged || !message.was_copied
        || message.position < 0)
      continue;
    const auto broker = seen.broker_of(message);
    if (!waits_for_a_slave(seen, broker)) continue;
    alone.examine();
    if (marks.have(message, broker)) continue;
    alone.add(message.told_at, broker, [&] {
      return "message " + std::string{message.name} + " was acknowledged at "
             + moment_text(message.told_at) + ", and no slave had it" + advice;
    });
  }
  for (const auto& retry : seen.run.events) {
    if (retry.what != happening::returned) continue;
    const auto broker = broker_name_of(seen.of, retry.who);
    if (!waits_for_a_slave(seen, broker) || marks.have(retry, broker)) continue;
    alone.add(retry.at, retry.who, [&] {
      return sentence(retry) + " at " + moment_text(retry.at) + ", and no slave had it";
    });
  }
  return alone.as("what SYNC_MASTER acknowledges is copied");
}

verdict only_the_newest_master_acknowledges(const evidence& seen) {
  finding late;
  for (const auto& event : seen.run.events)
    if (event.what == happening::overstepped
        && (is_in_standby_site(seen.of, event.who) == is_in_standby_site(seen.of, event.text)
            || !late.excuses(seen.of, seen.replicas.both_served(event.at, event.at))))
      late.add(event.at, event.who,
               [&] { return sentence(event) + " since before " + moment_text(event.at); });
  late.examine(std::ranges::count_if(seen.run.events, [](const event& one) {
    return one.what == happening::leads && one.at > story_time{0};
  }));
  return late.as("only the newest master acknowledges");
}

verdict slaves_have_what_their_masters_have(const evidence& seen) {
  finding different;
  different.examine(std::ssize(seen.run.end.copies));
  for (const auto& copy : seen.run.end.copies)
    if (!copy.difference.empty())
      different.add(seen.run.healed, copy.who, [&] { return copy.who + ": " + copy.difference; });
  for (const auto& one : seen.run.end.audit)
    if (one.what == audit_entry::kind::excused && one.cause != allowance::operator_election
        && !different.excuses(seen.of, one.cause))
      different.add(one.at, one.who,
                    [&] { return one.who + " keeps its own log and does not follow its master"; });
  return different.as("slaves have the logs of their masters");
}

} // namespace cafmq::scenario
