#include "actors/rules/master_balance.hpp"

#include <algorithm>
#include <functional>
#include <utility>

#include "actors/rules/definition_rules.hpp"
#include "messages/admin/settings.hpp"

namespace cafmq {

namespace {

/// By the machine that the master would leave.
using possible_moves = std::map<std::string, std::vector<master_move>>;

possible_moves allowed_master_moves(const std::vector<broker_placement>& brokers,
                                    std::set<std::string> excluded) {
  std::set<std::string> staying;
  for (const auto& broker : brokers) {
    if (broker.is_pinned) staying.insert(broker.name.value);
    if (!broker.drain_target.empty()) {
      staying.insert(broker.name.value);
      staying.insert(broker.drain_target);
    }
    for (const auto& [id, replica] : broker.replicas) {
      if (replica.is_healthy && !replica.machine.empty()) continue;
      staying.insert(broker.name.value);
      excluded.insert(replica.machine);
    }
  }
  possible_moves result;
  for (const auto& broker : brokers) {
    const auto master = broker.replicas.find(broker.master);
    if (master == broker.replicas.end() || staying.contains(broker.name.value)) continue;
    for (const auto& [id, replica] : broker.replicas)
      if (id != broker.master && !excluded.contains(replica.machine))
        result[master->second.machine].push_back({broker.name, id, replica.machine});
  }
  return result;
}

/// Searches breadth first for the shortest chain of moves from a machine with `count` masters to
/// one with at least two fewer. A chain is needed where the two have no broker name in common. Its
/// last move goes first, which leaves a shorter chain and overloads no machine in between.
std::optional<master_move> move_that_relieves(int count, const std::map<std::string, int>& masters,
                                              const possible_moves& moves) {
  std::vector<std::string> queue;
  for (const auto& [machine, own] : masters)
    if (own == count) queue.push_back(machine);
  std::set<std::string> visited{queue.begin(), queue.end()};
  for (std::size_t i = 0; i < queue.size(); ++i) {
    const auto from = moves.find(queue[i]);
    if (from == moves.end()) continue;
    const auto best = std::ranges::min_element(
      from->second, {}, [&](const master_move& one) { return masters.at(one.machine); });
    if (masters.at(best->machine) <= count - 2) return *best;
    for (const auto& one : from->second)
      if (visited.insert(one.machine).second) queue.push_back(one.machine);
  }
  return std::nullopt;
}

} // namespace

std::string machine_of_replica(const broker_settings& settings, const std::string& address) {
  const auto name = setting_in(settings, "broker.machineName").value_or("");
  return name.empty() ? address.substr(0, address.rfind(':')) : name;
}

std::map<std::string, int> masters_per_machine(const std::vector<broker_placement>& brokers) {
  std::map<std::string, int> result;
  for (const auto& broker : brokers)
    for (const auto& [id, replica] : broker.replicas)
      if (!replica.machine.empty()) result[replica.machine] += id == broker.master ? 1 : 0;
  return result;
}

std::optional<master_move> next_master_move(const std::vector<broker_placement>& brokers,
                                            std::set<std::string> excluded) {
  const auto masters = masters_per_machine(brokers);
  const auto moves = allowed_master_moves(brokers, std::move(excluded));
  std::set<int, std::greater<>> counts;
  for (const auto& [machine, count] : masters)
    counts.insert(count);
  for (const auto count : counts)
    if (auto move = move_that_relieves(count, masters, moves)) return move;
  return std::nullopt;
}

} // namespace cafmq
