#include "runtime/testing/scenario/explore/durability_scenario.hpp"

#include <algorithm>

#include "runtime/testing/scenario/explore/dice.hpp"
#include "runtime/testing/scenario/explore/long_scenario.hpp"
#include "runtime/testing/scenario/explore/truncation_scenario.hpp"

namespace cafmq::scenario {

namespace {

class durability_steps {
public:
  durability_steps(story& to, dice& random) : scenario_(to), random_(random) {}

  std::chrono::milliseconds end() const { return at_; }

  void add_episode() {
    pause(3'000, 6'000);
    std::vector<std::string> replicas;
    for (const auto* one : members_of(scenario_, "broker-a"))
      replicas.push_back(one->name);
    replicas = shuffled(std::move(replicas));
    switch (random_.between(0, 5)) {
      case 0: return roll_back_store(replicas);
      case 1: return damage_file(replicas);
      case 2: return roll_back_controller(replicas);
      default: return cut_power(replicas);
    }
  }

private:
  using names = std::vector<std::string>;

  void pause(std::int64_t least, std::int64_t most) {
    at_ += std::chrono::milliseconds{random_.between(least, most)};
  }

  void add(deed what, names who, std::string file = {}) {
    scenario_.steps.push_back(
      {.at = at_, .what = what, .who = std::move(who), .file = std::move(file)});
  }

  names shuffled(names all) {
    for (auto i = std::ssize(all) - 1; i > 0; --i)
      std::iter_swap(all.begin() + i, all.begin() + random_.between(0, i));
    return all;
  }

  void start_in_turn(const names& nodes) {
    for (const auto& node : nodes) {
      pause(1, random_.one_of({10, 500, 4'000}));
      add(deed::start, {node});
    }
  }

  void back_up(const std::string& node) {
    add(deed::stop, {node});
    add(deed::back_up, {node});
    start_in_turn({node});
    pause(4'000, 6'000);
  }

  /// Sometimes one replica is away, so that the two others are the only ones with the last records.
  void cut_power(const names& replicas) {
    auto nodes = controllers_of(scenario_);
    for (const auto& broker : scenario_.brokers)
      nodes.push_back(broker.name);
    auto running = nodes;
    if (random_.chance(40)) {
      add(deed::stop, {replicas.front()});
      std::erase(running, replicas.front());
      pause(100, 4'000);
    }
    add(deed::power_cut, running);
    start_in_turn(shuffled(nodes));
  }

  /// The first replica returns on a snapshot, together with the second, which has been away. Only
  /// the third has the newest messages, and it comes last.
  void roll_back_store(const names& replicas) {
    back_up(replicas[0]);
    add(deed::stop, {replicas[1]});
    pause(3'000, 6'000);
    add(deed::stop, {replicas[0], replicas[2]});
    add(deed::roll_back, {replicas[0]});
    start_in_turn({replicas[0], replicas[1]});
    pause(4'000, 8'000);
    start_in_turn({replicas[2]});
  }

  /// The damaged replica starts first, and so is likely to be elected.
  void damage_file(const names& replicas) {
    add(deed::stop, replicas);
    add(random_.one_of({deed::corrupt_file, deed::corrupt_file, deed::truncate_file}),
        {replicas[0]},
        random_.one_of<std::string>({"config/consumerOffset.json", "config/consumerOffset.json",
                                     "config/topics.json", "config/*"}));
    start_in_turn(replicas);
  }

  /// It misses an election. Then a controller that knows better stops.
  void roll_back_controller(const names& replicas) {
    const auto controllers = shuffled(controllers_of(scenario_));
    back_up(controllers.front());
    add(deed::promote, {replicas.front()});
    pause(1'000, 3'000);
    add(deed::stop, controllers);
    add(deed::restore, {controllers.front()});
    start_in_turn(controllers);
  }

  story& scenario_;
  dice& random_;
  std::chrono::milliseconds at_{0};
};

} // namespace

story invent_durability(std::uint64_t seed) {
  dice random{seed * 67};
  auto made = invent_long(seed, checking::strict);
  made.says = "Generated from seed " + std::to_string(seed) + " of the family durability.";
  made.steps.clear();
  shorten_waits(made);
  for (auto& broker : made.brokers)
    std::erase(broker.settings, "flushDiskType=ASYNC_FLUSH");
  durability_steps steps{made, random};
  for (auto episodes = random.between(1, 2); episodes > 0; --episodes)
    steps.add_episode();
  const auto end = steps.end() + std::chrono::seconds{4};
  return ending_at(std::move(made), end);
}

} // namespace cafmq::scenario
