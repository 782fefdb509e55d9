#include "runtime/testing/scenario/explore/lane_scenario.hpp"

#include <algorithm>

#include "runtime/testing/scenario/explore/dice.hpp"
#include "runtime/testing/scenario/explore/grpc_scenario.hpp"
#include "runtime/testing/scenario/story_check.hpp"

namespace cafmq::scenario {

namespace {

void make_consumers_push(story& of, bool uses_rocketmq) {
  of.proxies = false;
  std::erase_if(of.steps, [](const step& one) { return one.what == deed::lose_response; });
  for (auto& client : of.clients)
    if (auto* member = std::get_if<member_role>(&client.does)) {
      member->pops = {};
      member->takes = std::min<story_time>(member->takes, std::chrono::milliseconds{50});
      client.sdk.clear();
      if (uses_rocketmq) client.settings = {"protocol=ROCKETMQ", "heartbeatBrokerInterval=5000"};
    }
}

/// Half of its steps are close to another one.
void add_lane(story& of, dice& random, const std::string& name) {
  using std::chrono::milliseconds;
  const auto any_time = [&]() -> story_time {
    if (of.steps.empty() || random.chance(50))
      return milliseconds{random.between(0, of.lasts.count() * 8 / 10)};
    const auto other = random.one_of(of.steps).at;
    return std::clamp<story_time>(other + milliseconds{random.between(-5, 5)}, {},
                                  of.lasts - milliseconds{1});
  };
  auto client = *std::ranges::find(of.clients, "billing-1", &client_role::name);
  auto& does = std::get<member_role>(client.does);
  does.lane_of = std::exchange(does.group, name);
  if (does.takes < std::chrono::seconds{1} && random.chance(30)) does.fails_every = 2;
  client.name = name + "-1";
  of.clients.push_back(client);
  of.steps.push_back(
    {.what = deed::set_lane, .who = {name}, .amount = random.one_of({0, 50, 50, 100})});
  for (auto left = random.between(1, 4); left > 0; --left) {
    step change{.at = any_time(),
                .what = random.chance(35) ? deed::close_lane : deed::set_lane,
                .who = {name}};
    if (change.what == deed::set_lane) change.amount = random.one_of({0, 20, 50, 80, 100});
    of.steps.push_back(change);
  }
  if (random.chance(50))
    of.steps.push_back({.at = any_time(),
                        .what = random.one_of({deed::kill, deed::stop, deed::freeze, deed::start}),
                        .who = {client.name}});
}

} // namespace

story invent_lanes(std::uint64_t seed) {
  dice random{seed * 47};
  auto of = invent_grpc(seed);
  while (of.topics.front().type == "LITE")
    of = invent_grpc(static_cast<std::uint64_t>(random.between(1, INT32_MAX)));
  of.says = "Generated from seed " + std::to_string(seed) + " of the family lanes.";
  if (random.chance(40)) make_consumers_push(of, random.chance(50));
  add_lane(of, random, "canary");
  if (random.chance(20)) add_lane(of, random, "preview");
  std::ranges::stable_sort(of.steps, {}, &step::at);
  return without_senseless_steps(std::move(of));
}

} // namespace cafmq::scenario
