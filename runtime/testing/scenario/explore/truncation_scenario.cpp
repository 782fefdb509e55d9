#include "runtime/testing/scenario/explore/truncation_scenario.hpp"

#include <algorithm>

#include "runtime/testing/scenario/explore/dice.hpp"
#include "runtime/testing/scenario/explore/long_scenario.hpp"
#include "runtime/testing/scenario/story_check.hpp"

namespace cafmq::scenario {

namespace {

using namespace std::chrono_literals;

/// The clients add sends, commits, pops, retries, timers and transactions.
step unconfirmed_change(const story& of, dice& random) {
  std::vector<step> all{
    {.what = deed::delete_topic, .topic = "orders"},
    {.what = deed::delete_topic, .topic = of.topics.back().name},
    {.what = deed::create_topic, .topic = "added", .queues = 1},
    {.what = deed::change_topic, .topic = "orders", .queues = random.one_of({1, 6})},
    {.what = deed::retain, .by = 1h, .topic = "orders"},
    {.what = deed::set, .who = {"broker-a"}, .settings = {"fileReservedTime=1"}},
    {.what = deed::replay, .who = {"billing"}},
    {.what = deed::resend, .who = {"billing"}},
    {.what = deed::pause, .who = {"billing"}}};
  if (std::ranges::count(of.clients, "timer", &client_role::name) > 0)
    all.push_back({.what = deed::recall, .who = {"timer"}});
  if (broker_names(of).size() > 1)
    all.push_back({.what = deed::set, .who = {"broker-a"}, .settings = {"drainTo=broker-b"}});
  return random.one_of(all);
}

} // namespace

void shorten_waits(story& of) {
  for (auto& broker : of.brokers)
    for (auto& one : broker.settings)
      if (one.starts_with("messageDelayLevel=")) one = "messageDelayLevel=1s 1s 1s 2s 3s 5s";
  for (auto& client : of.clients)
    if (auto* sender = std::get_if<sender_role>(&client.does))
      sender->delay = std::min(sender->delay, 5'000ms);
    else if (auto& pops = std::get<member_role>(client.does).pops; pops > 2s)
      pops = 2s;
}

story ending_at(story made, std::chrono::milliseconds at) {
  for (auto& client : made.clients)
    if (auto* sender = std::get_if<sender_role>(&client.does))
      sender->every = sender->every * at.count() / made.lasts.count();
  made.lasts = at;
  return without_senseless_steps(std::move(made));
}

story invent_truncation(std::uint64_t seed) {
  dice random{seed * 61};
  auto made = invent_long(seed, checking::strict);
  made.says = "Generated from seed " + std::to_string(seed) + " of the family truncations.";
  made.steps.clear();
  shorten_waits(made);
  std::chrono::milliseconds at{random.between(2'000, 6'000)};
  const auto add = [&](step one, std::int64_t pause_min, std::int64_t pause_max) {
    one.at = at;
    made.steps.push_back(std::move(one));
    at += std::chrono::milliseconds{random.between(pause_min, pause_max)};
  };
  std::vector<std::string> peers{"broker-a-slave-1", "broker-a-slave-2"};
  if (random.chance(50)) std::ranges::copy(controllers_of(made), std::back_inserter(peers));
  add({.what = deed::skip, .by = 24h}, 2'000, 3'000); // a shorter retention has something to delete
  // With a cut in one direction, the slaves get the change, and the master does not learn that.
  const bool is_one_way = random.chance(25);
  for (const auto& peer : peers) // the first fault decides which replica counts as the faulty one
    add({.what = deed::delay, .who = {"broker-a", peer}, .by = 1ms}, 0, 0);
  for (const auto& peer : peers)
    add({.what = deed::cut, .who = {peer, "broker-a"}, .one_way = is_one_way}, 0, 0);
  add(unconfirmed_change(made, random), 3'000, 5'000);
  if (random.chance(40)) {
    add({.what = random.one_of({deed::kill, deed::power_cut}), .who = {"broker-a"}}, 1, 1'000);
    add({.what = deed::start, .who = {"broker-a"}}, 1, 2'000);
  }
  for (const auto& peer : peers)
    add({.what = deed::heal, .who = {"broker-a", peer}}, 0, 200);
  at += 3s;
  if (random.chance(80)) add({.what = deed::promote, .who = {"broker-a"}}, 1'000, 2'000);
  return ending_at(std::move(made), at);
}

} // namespace cafmq::scenario
