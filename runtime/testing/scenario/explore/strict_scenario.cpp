#include "runtime/testing/scenario/explore/strict_scenario.hpp"

#include <algorithm>
#include <cassert>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "runtime/testing/scenario/story_check.hpp"

namespace cafmq::scenario {

namespace {

/// A tier that keeps messages for a century may stay unless days pass, which would end dead
/// letters. Then `fileReservedTime` says only when a segment leaves the disk.
void remove_retention(story& of) {
  const auto is_retention = [](const std::string& one) {
    return one.starts_with("fileReservedTime=") || one.starts_with("tieredStoreFileReservedTime=");
  };
  for (auto& broker : of.brokers)
    if (has_step(of, {deed::skip})
        || std::ranges::count(broker.settings, "tieredStoreFileReservedTime=876000") == 0)
      std::erase_if(broker.settings, is_retention);
  std::erase_if(of.steps, [&](const step& one) {
    return one.what == deed::retain || one.what == deed::mistype_retention
           || std::ranges::any_of(one.settings, is_retention);
  });
  for (auto& topic : of.topics)
    topic.expires_at_size_limit = false;
}

/// Compaction removes unread messages. So a topic that was added for it loses its group, and any
/// other is not compacted.
void remove_compaction_of_unread(story& of) {
  of.topics.front().is_compacted = false;
  std::erase_if(of.clients, [&](const client_role& client) {
    const auto* member = std::get_if<member_role>(&client.does);
    if (member == nullptr || !is_compacted(of, member->topic)) return false;
    std::erase_if(of.steps, [&](const step& one) { return one.who == std::vector{client.name}; });
    return true;
  });
}

void remove_dropped_broadcasts(story& of) {
  for (auto& client : of.clients)
    if (auto* member = std::get_if<member_role>(&client.does); member && member->broadcasting) {
      member->rejects_every = 0;
      std::erase_if(client.settings,
                    [](const std::string& one) { return one.starts_with("maxReconsumeTimes="); });
    }
}

/// Nothing is kept for a group that does not exist yet. So where days pass or queues can go, a
/// late consumer also runs at the beginning, and then is away.
void introduce_late_consumers(story& of) {
  constexpr std::chrono::milliseconds visit{2'500}; // a gRPC consumer joins after a second
  if (!has_step(of, {deed::skip, deed::change_topic})) return;
  for (const auto& client : of.clients) {
    if (!std::holds_alternative<member_role>(client.does) || is_there_at_first(of, client.name))
      continue;
    const auto start = std::ranges::find_if(of.steps, [&](const step& one) {
      return one.what == deed::start && one.who == std::vector{client.name};
    });
    if (start->at > visit)
      of.steps.insert(start, {.at = visit, .what = deed::stop, .who = {client.name}});
    else
      of.steps.erase(start);
  }
  std::ranges::stable_sort(of.steps, {}, &step::at);
}

/// Nobody can stop a listener that outlasts its queue's lock, as docs/guarantees.md says. That
/// takes a freeze or a skip during its work, or seconds of work in an outage.
void end_listeners_within_locks(story& of) {
  for (auto& client : of.clients) {
    auto* member = std::get_if<member_role>(&client.does);
    if (member == nullptr || !member->in_order || member->pops.count() > 0 || !client.sdk.empty())
      continue;
    const auto suspends = [&](const step& one) {
      return one.what == deed::skip
             || (one.what == deed::freeze && std::ranges::count(one.who, client.name) > 0);
    };
    if (std::ranges::any_of(of.steps, suspends))
      member->takes = {};
    else if (has_step(of, {deed::cut, deed::freeze}))
      member->takes = std::min<story_time>(member->takes, std::chrono::seconds{1});
  }
}

} // namespace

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

story made_lossless(story of) {
  assert(of.is_strict);
  of.is_lossless = true;
  remove_retention(of);
  remove_compaction_of_unread(of);
  remove_dropped_broadcasts(of);
  introduce_late_consumers(of);
  end_listeners_within_locks(of);
  std::erase_if(of.steps, [](const step& one) {
    return one.what == deed::delete_topic || one.what == deed::create_topic;
  });
  return without_senseless_steps(std::move(of));
}

} // namespace cafmq::scenario
