#include "runtime/admin/reports/master_spread.hpp"

#include <algorithm>

#include "actors/rules/definition_rules.hpp"
#include "actors/rules/master_balance.hpp"

namespace cafmq {

namespace {

broker_placement placement_in(const cluster_report& cluster, const broker_replicas& broker) {
  broker_placement result{broker.reign.broker, broker.reign.master};
  for (const auto& one : broker.replicas) {
    auto& placement = result.replicas[one.id];
    // The name servers may list it under another address than the controllers.
    const auto listed = std::ranges::find_if(cluster.brokers, [&](const broker_report& other) {
      return other.broker.name == result.name && other.status
             && other.status->replication.member == one.id;
    });
    if (!one.is_running || listed == cluster.brokers.end()) continue;
    const auto& values = cluster.settings_of(listed->broker);
    placement = {machine_of_replica(values, one.address),
                 one.fault == replica_fault::none
                   && std::ranges::binary_search(broker.reign.in_sync, one.id)};
    if (one.id == result.master) result.drain_target = drain_target_in(values);
  }
  return result;
}

} // namespace

std::optional<symptom> examine_master_spread(const cluster_report& cluster) {
  std::vector<broker_placement> brokers;
  brokers.reserve(cluster.replicas.size());
  for (const auto& one : cluster.replicas)
    brokers.push_back(placement_in(cluster, one));
  const auto move = next_master_move(brokers);
  if (!move) return std::nullopt;
  std::string counts;
  for (const auto& [machine, count] : masters_per_machine(brokers))
    counts.append(counts.empty() ? "" : ", ").append(std::to_string(count)).append(" on ") +=
      machine;
  return symptom{
    symptom::weight::note, "the masters are spread unevenly over the machines: " + counts,
    "With controller.balanceMasters, they move once the cluster is stable, but a master that an "
    "operator has promoted is pinned and stays. To move and pin one now: cafmq cluster promote "
      + move->broker.value + " " + std::to_string(move->successor)};
}

} // namespace cafmq
