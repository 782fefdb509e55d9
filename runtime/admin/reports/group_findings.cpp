#include "runtime/admin/reports/group_findings.hpp"

#include <map>

#include "messages/admin/lag_report.hpp"
#include "messages/duration_text.hpp"
#include "runtime/admin/reports/group_report.hpp"
#include "runtime/format/printable.hpp"

namespace cafmq {

namespace {

/// A broker asks for the outcome no earlier, by default (transactionTimeOut).
constexpr wall_time_ms unanswered_after_ms = 6'000;

symptom group_finding(const group_name& group, const group_trouble& trouble) {
  return {trouble.is_harmless ? symptom::weight::note : symptom::weight::trouble,
          "group " + group.value + ": " + trouble.sentence,
          {},
          group.value,
          health_state::group_problem};
}

symptom absent_producer_finding(const group_name& group, wall_time_ms age) {
  return {symptom::weight::risk,
          "producer group " + printable_line(group.value)
            + " has open transactions, and no producer to ask for their outcome; the oldest has "
              "waited for "
            + duration_text(age),
          "Start a producer of this group, or resolve them: cafmq transaction list"};
}

} // namespace

std::vector<waiting_transaction> transactions_to_examine(admin& cluster,
                                                         const cluster_report& report) {
  constexpr std::int32_t count_max = 1'000;
  const auto has_open = [](const broker_report& one) {
    return one.status && one.status->transactions > 0;
  };
  if (std::ranges::none_of(report.brokers, has_open)) return {};
  auto found = cluster.open_transactions(count_max);
  return found ? std::move(found->transactions) : std::vector<waiting_transaction>{};
}

std::vector<symptom> examine_groups(const checked_cluster& cluster, wall_time_ms now) {
  std::vector<symptom> found;
  std::map<group_name, wall_time_ms> oldest_open;
  const auto& all = cluster.groups;
  for (const auto& one : cluster.transactions)
    if (now - one.facts.since >= unanswered_after_ms
        && std::ranges::count(all.unreachable, one.broker, &unreachable_broker::broker) == 0) {
      auto& since = oldest_open[one.facts.producer_group];
      since = older(since, one.facts.since);
    }
  for (const auto& group : all.groups) {
    if (!group.consumers && group.members > 0) oldest_open.erase(group.group);
    auto details = details_of(all.details, group);
    // An unreachable broker is one finding, and not one for each group.
    if (!all.unreachable.empty()) details.accuracy = lag_accuracy::estimated;
    for (const auto& trouble : troubles_of(group, now, all.lanes, details))
      found.push_back(group_finding(group.group, trouble));
    for (const auto& note : notes_on(group.group, details)) {
      found.push_back(group_finding(group.group, {{}, note, true}));
      found.back().state = health_state::other;
    }
  }
  // The producers and the lag of such a broker are unknown, even if it reports its status.
  for (const auto& silent : all.unreachable)
    if (std::ranges::any_of(cluster.report.brokers, [&](const broker_report& one) {
          return one.broker.name == silent.broker && one.status
                 && one.status->replication.duty == broker_duty::leading;
        }))
      found.push_back({symptom::weight::trouble,
                       "the lag of groups is unknown: " + silent.problem,
                       "Try again, and check the broker's load and disk.",
                       {},
                       health_state::group_problem});
  found.reserve(found.size() + oldest_open.size());
  for (const auto& [group, since] : oldest_open)
    found.push_back(absent_producer_finding(group, now - since));
  return found;
}

} // namespace cafmq
