#include <algorithm>
#include <doctest/doctest.h>
#include <random>

#include "actors/rules/master_balance.hpp"
#include "messages/admin/settings.hpp"

namespace master_balance_test {

using namespace cafmq;
using placements = std::vector<broker_placement>;

namespace {

/// A word for each of the brokers a, b, ...: the machines of its replicas, the master's first.
placements placed(std::initializer_list<std::string_view> words) {
  placements result;
  for (const auto word : words) {
    broker_placement broker{{std::string(1, static_cast<char>('a' + result.size()))}};
    for (std::size_t id = 0; id < word.size(); ++id)
      broker.replicas[static_cast<std::int64_t>(id)] = {std::string(1, word[id]), true};
    result.push_back(broker);
  }
  return result;
}

broker_placement& moved_by(placements& all, const master_move& move) {
  return *std::ranges::find(all, move.broker, &broker_placement::name);
}

std::string moves_of(placements all, const std::set<std::string>& excluded = {}) {
  std::string text;
  while (const auto move = next_master_move(all, excluded)) {
    moved_by(all, *move).master = move->successor;
    text += move->broker.value + move->machine + " ";
    REQUIRE(text.size() < 100);
  }
  return text;
}

/// In descending order, so that the smaller of two is the more even one.
std::vector<int> spread_of(const placements& all) {
  std::vector<int> counts;
  for (const auto& [machine, count] : masters_per_machine(all))
    counts.push_back(count);
  std::ranges::sort(counts, std::greater{});
  return counts;
}

bool may_move(const placements& all, const broker_placement& broker, const std::string& machine) {
  for (const auto& other : all) {
    if (other.drain_target == broker.name.value) return false;
    for (const auto& [id, one] : other.replicas)
      if (!one.is_healthy && (other.name == broker.name || one.machine == machine)) return false;
  }
  return !broker.is_pinned && broker.drain_target.empty();
}

/// Tries all allowed masters for the brokers from `first` on.
std::vector<int> best_spread(placements& all, std::size_t first = 0) {
  if (first == all.size()) return spread_of(all);
  auto best = best_spread(all, first + 1);
  auto& broker = all[first];
  const auto master = broker.master;
  for (const auto& [id, one] : broker.replicas) {
    if (id == master || !may_move(all, broker, one.machine)) continue;
    broker.master = id;
    best = std::min(best, best_spread(all, first + 1));
  }
  broker.master = master;
  return best;
}

placements random_placements(unsigned seed) {
  std::mt19937 random{seed};
  const auto machines = 2 + random() % 5;
  placements all(1 + random() % 7);
  for (std::size_t i = 0; i < all.size(); ++i) {
    all[i].name.value = std::to_string(i);
    all[i].is_pinned = random() % 8 == 0;
    if (random() % 20 == 0) all[i].drain_target = std::to_string(random() % all.size());
    for (auto id = static_cast<std::int64_t>(random() % 3); id >= 0; --id)
      all[i].replicas[id] = {std::to_string(random() % machines), random() % 30 != 0};
  }
  return all;
}

} // namespace

TEST_CASE("master_balance: masters move only while machines differ by two") {
  CHECK(moves_of(placed({"123", "123", "123"})) == "a2 b3 ");
  CHECK(moves_of(placed({"123", "123", "213", "312"})).empty());
  CHECK(moves_of(placed({"111", "111"})).empty());
  CHECK(moves_of(placed({"123", "123", "123"}), {"2"}) == "a3 ");
}

TEST_CASE("master_balance: a master makes room where two machines share no broker name") {
  CHECK(moves_of(placed({"12", "12", "23"})) == "c3 a2 ");
}

TEST_CASE("master_balance: a stopped broker name counts nowhere and blocks nothing") {
  auto all = placed({"12", "12", "21"});
  all[2].replicas[0] = all[2].replicas[1] = {};
  CHECK(moves_of(all) == "a2 ");
}

TEST_CASE("master_balance: a machine is its configured name, or else the host") {
  CHECK(machine_of_replica({{"broker.machineName=node-7"}}, "10.0.0.1:10911") == "node-7");
  CHECK(machine_of_replica({{"broker.machineName="}}, "mq1:10911") == "mq1");
  CHECK(machine_of_replica({}, "[::1]:10911") == "[::1]");
}

TEST_CASE("master_balance: allowed moves end at the best spread, and none makes it worse") {
  std::size_t total = 0;
  for (unsigned seed = 1; seed <= 2'000; ++seed) {
    CAPTURE(seed);
    auto all = random_placements(seed);
    const bool is_best_already = best_spread(all) == spread_of(all);
    std::size_t moves = 0;
    while (const auto move = next_master_move(all)) {
      const auto before = spread_of(all);
      auto& broker = moved_by(all, *move);
      REQUIRE(may_move(all, broker, broker.replicas.at(move->successor).machine));
      broker.master = move->successor;
      REQUIRE((spread_of(all) <= before));
      REQUIRE(++moves <= all.size());
    }
    REQUIRE((spread_of(all) == best_spread(all)));
    REQUIRE(is_best_already == (moves == 0));
    total += moves;
  }
  CHECK(total > 500);
}

} // namespace master_balance_test
