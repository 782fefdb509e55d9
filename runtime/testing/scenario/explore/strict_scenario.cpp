#include "runtime/testing/scenario/explore/strict_scenario.hpp"

#include <algorithm>
#include <cassert>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

namespace cafmq::scenario {

void add_strict_replicas(story& to, dice& random) {
  assert(to.brokers.size() == broker_names(to).size());
  to.is_strict = true;
  to.controllers = random.one_of({1, 3, 3});
  for (const auto& master : broker_names(to))
    for (const auto* suffix : {"-slave-1", "-slave-2"})
      to.brokers.push_back({master + suffix, {}, master});
}

void add_isolated_replica(story& to, dice& random) {
  using std::chrono::milliseconds;
  const auto replicas = members_of(to, random.one_of(broker_names(to)));
  // Mostly the first master.
  const auto victim = (random.chance(70) ? replicas.front() : random.one_of(replicas))->name;
  std::vector<std::string> peers;
  if (random.chance(30)) peers = controllers_of(to);
  for (const auto* replica : replicas)
    if (replica->name != victim) peers.push_back(replica->name);
  story_time at = milliseconds{random.between(to.lasts.count() / 10, to.lasts.count() / 2)};
  const auto add = [&](deed what, std::vector<std::string> who) {
    if (at < to.lasts) to.steps.push_back({.at = at, .what = what, .who = std::move(who)});
  };
  const auto pause = [&] {
    at += milliseconds{random.between(1, random.one_of({50, 900, 4'000}))};
  };
  member_role does{.group = "returns", .topic = to.topics.front().name, .fails_every = 2};
  if (random.chance(25)) does.pops = milliseconds{2'000};
  to.clients.push_back({"returns-1",
                        {"persistConsumerOffsetInterval=50", "heartbeatBrokerInterval=3000",
                         "pollNameServerInterval=3000"},
                        does});
  for (const auto& peer : peers)
    add(deed::cut, {victim, peer});
  add(deed::start, {"returns-1"});
  pause();
  add(random.one_of({deed::kill, deed::power_cut}), {victim});
  if (random.chance(40)) add(deed::wipe_disk, {victim});
  pause();
  for (const auto& peer : peers)
    add(deed::heal, {victim, peer});
  pause();
  add(deed::start, {victim});
  std::ranges::stable_sort(to.steps, {}, &step::at);
}

void narrow_power_cuts(story& of, dice& random) {
  for (auto& one : of.steps) {
    if (one.what != deed::power_cut || one.who.size() == 1) continue;
    for (const auto& broker : broker_names(of)) {
      const bool has_point = one.point && broker_name_of(of, one.point->broker) == broker;
      const auto replicas = members_of(of, broker);
      const auto victim = has_point ? one.point->broker : random.one_of(replicas)->name;
      const auto is_spared = [&](const std::string& name) {
        return name != victim && broker_name_of(of, name) == broker;
      };
      if (!std::ranges::all_of(one.who, is_spared)) std::erase_if(one.who, is_spared);
    }
  }
}

} // namespace cafmq::scenario
