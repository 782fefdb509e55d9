#include "actors/broker/cluster_sync/sync_plan.hpp"

#include <algorithm>
#include <tuple>

#include "actors/rules/advised_command.hpp"
#include "actors/rules/definition_rules.hpp"
#include "actors/rules/group_rules.hpp"
#include "actors/rules/group_start.hpp"
#include "actors/rules/missed_deletions.hpp"
#include "config/cluster_changes.hpp"
#include "config/planted_bug.hpp"
#include "config/settings_overlay.hpp"
#include "messages/codec/group_json.hpp"
#include "messages/compaction.hpp"
#include "messages/deduplication.hpp"
#include "messages/message_type.hpp"

namespace cafmq {

namespace {

using topic_by_broker = std::map<std::string, const topic_config*>;

/// By broker name, group and topic.
using doomed_set = std::set<std::tuple<std::string, group_name, topic_name>>;

/// What the other masters still have only because they have not taken its deletion yet.
doomed_set doomed_on_peers(const broker_definitions& own, const peer_definitions& masters) {
  doomed_set result;
  for (const auto& one : pending_deletions(own, masters))
    result.emplace(one.broker.value, one.group, one.topic);
  return result;
}

/// A topic that is older than the last deletion here may be one whose deletion the others missed.
void plan_lacking_topic(const broker_definitions& own, const topic_by_broker& others,
                        sync_plan& plan) {
  const auto& [broker, oldest] =
    *std::ranges::min_element(others, {}, [](const auto& one) { return one.second->created; });
  if (!oldest->attributes.contains(whole_cluster_attribute)) return;
  const auto subject = "topic " + oldest->topic.value;
  if (oldest->created > own.last_deletion)
    plan.missed.emplace(subject, update_topic{*oldest, true});
  else
    plan.disagreements.insert(subject + " is on broker " + broker
                              + ", but not here; repeat cafmq topic create or cafmq topic delete");
}

/// Each broker proposes the longest window, which loses no key.
void compare_windows(const topic_config& own, const topic_by_broker& others, sync_plan& plan) {
  const auto here = deduplication_window_of(own);
  auto longest = here;
  const auto text_of = [](std::chrono::seconds window) {
    return window.count() > 0 ? deduplication_window_text(window) : "none";
  };
  std::string differences;
  for (const auto& [broker, topic] : others) {
    const auto there = deduplication_window_of(*topic);
    longest = std::max(longest, there);
    if (there != here) differences += ", " + text_of(there) + " on broker " + broker;
  }
  if (differences.empty()) return;
  const auto& name = own.topic.value;
  plan.disagreements.insert(
    "topic " + name + " has different deduplication windows (" + text_of(here) + " here"
    + differences + "), so it can store repeats; run "
    + advised_command("topic update", {name}, "--deduplicate " + text_of(longest)));
}

void plan_topic(const topic_config& own, const topic_by_broker& others, sync_plan& plan) {
  auto wanted = own;
  for (const auto& [broker, topic] : others)
    apply_missed_changes(wanted, changes_in(*topic));
  const auto subject = "topic " + own.topic.value;
  if (wanted != own) plan.missed.emplace(subject, update_topic{wanted});
  for (const auto& [broker, topic] : others)
    if (is_compacted(own) && !is_compacted(*topic))
      plan.disagreements.insert(std::string{subject}
                                  .append(" is compacted here, but not on broker ")
                                  .append(broker)
                                  .append(", where its keys expire; write those again with cafmq "
                                          "key put after cafmq topic delete --broker ")
                                  .append(broker));
  const auto other = std::ranges::find_if(
    others, [&](const auto& one) { return type_of(*one.second) != type_of(wanted); });
  if (other != others.end())
    plan.disagreements.insert(subject + " has another message type on broker " + other->first
                              + "; set it with cafmq topic update --type");
  compare_windows(wanted, others, plan);
}

void plan_topics(const broker_definitions& own, const peer_definitions& masters,
                 const doomed_set& doomed, sync_plan& plan) {
  std::map<topic_name, topic_by_broker> topics;
  for (const auto& [broker, theirs] : masters)
    for (const auto& topic : theirs->topics)
      if (doomed.empty() || !doomed.contains({broker, {}, topic.topic}))
        topics[topic.topic][broker] = &topic;
  for (const auto& [name, others] : topics)
    if (const auto* here = topic_among(own.topics, name))
      plan_topic(*here, others, plan);
    else
      plan_lacking_topic(own, others, plan);
}

group_settings group_in(const broker_definitions& broker, const group_name& group) {
  const auto found = broker.groups.find(group);
  return found == broker.groups.end() ? group_settings{} : decode_group_settings(found->second);
}

auto behavior_of(const group_settings& group) {
  return std::tie(group.consume_orderly, group.consume_enable, group.retry_times_max,
                  group.attributes);
}

/// A group that reads none of this broker's topics is not created here, unless it reads none at
/// all.
void plan_start(const broker_definitions& own, const group_name& group, const group_start& here,
                const std::pair<const std::string, const broker_definitions*>& peer,
                const group_start& there, const doomed_set& doomed, sync_plan& plan) {
  const auto& [broker, theirs] = peer;
  group_start missed{there.at};
  for (const auto& one : there.topics) {
    const auto* topic = topic_among(own.topics, one.topic);
    const auto* their_topic = topic_among(theirs->topics, one.topic);
    const bool counts = one.topic_created == awaited_topic
                        || (their_topic != nullptr && their_topic->created == one.topic_created);
    if (topic != nullptr && counts && start_in(here, *topic, one.is_broadcasting) == nullptr
        && !doomed.contains({broker, group, one.topic})
        && !doomed.contains({broker, {}, one.topic}))
      missed.topics.emplace_back(one).topic_created = topic->created;
  }
  const bool is_earlier = here.at != 0 ? there.at < here.at : there.topics.empty();
  if (there.at != 0 && (is_earlier || !missed.topics.empty()))
    merge_start(plan.starts[group], missed);
}

/// Ties each subscription that awaits its topic to the one that exists now. Otherwise it would also
/// count after a deletion of that topic.
void plan_awaited_topics(const broker_definitions& own, const peer_definitions& masters,
                         sync_plan& plan) {
  for (const auto& [group, json] : own.groups) {
    if (!json.contains(R"("topicCreated":-1)")) continue; // most groups need no decoding
    const auto is_taken_by = [&](const topic_name& name, const broker_definitions& peer) {
      const auto* topic = topic_among(peer.topics, name);
      return topic != nullptr && start_in(group_in(peer, group).observed.start, *topic) != nullptr;
    };
    for (auto one : decode_group_settings(json).observed.start.topics) {
      if (one.topic_created != awaited_topic) continue;
      if (const auto* topic = topic_among(own.topics, one.topic))
        one.topic_created = topic->created;
      else if (std::ranges::any_of(
                 masters, [&](const auto& peer) { return is_taken_by(one.topic, *peer.second); }))
        one.topic_created = topic_elsewhere;
      else
        continue;
      auto& start = plan.starts[group];
      start.topics.push_back(std::move(one));
      std::ranges::sort(start.topics, {}, [](const topic_start& any) {
        return std::tie(any.topic, any.is_broadcasting);
      });
    }
  }
}

void plan_group(const broker_definitions& own, const peer_definitions& masters,
                const doomed_set& doomed, const group_name& group, sync_plan& plan) {
  const auto here = group_in(own, group);
  const auto subject = "group " + group.value;
  // A new broker also takes what RocketMQ's tools have set, which has no revision.
  auto revision = own.is_new && !own.groups.contains(group) ? -1 : here.revision;
  std::string differs_on;
  for (const auto& peer : masters) {
    const auto& [broker, theirs] = peer;
    if (!theirs->groups.contains(group) || doomed.contains({broker, group, {}})) continue;
    const auto there = group_in(*theirs, group);
    if (starts_by_subscription(here) && starts_by_subscription(there)
        && !planted(bug::start_group_on_one_broker))
      plan_start(own, group, here.observed.start, peer, there.observed.start, doomed, plan);
    if (there.revision > revision) {
      revision = there.revision;
      plan.missed.insert_or_assign(subject, replacement_of(group, here, there));
    } else if (there.revision == here.revision && behavior_of(there) != behavior_of(here)) {
      differs_on = broker;
    }
  }
  if (!differs_on.empty() && !plan.missed.contains(subject))
    plan.disagreements.insert(subject + " has other settings on broker " + differs_on
                              + "; set them on all brokers with cafmq group set");
}

void plan_settings(const broker_definitions& own, const peer_definitions& masters,
                   sync_plan& plan) {
  cluster_changes latest;
  for (const auto& [broker, theirs] : masters)
    merge_cluster_changes(latest, read_cluster_changes(theirs->cluster_settings));
  // Those of a later release wait for the upgrade.
  std::erase_if(latest, [](const auto& one) { return cluster_key_of(one.first).empty(); });
  auto known = read_cluster_changes(own.cluster_settings);
  const auto missed = merge_cluster_changes(known, latest);
  if (missed.empty()) return;
  change_settings wanted{{cluster_settings_assignment(known)}};
  for (const auto& [key, one] : missed)
    if (one.value)
      wanted.assignments.push_back(key + "=" + *one.value);
    else
      wanted.resets.push_back(key);
  plan.missed.emplace("the settings", std::move(wanted));
}

void compare_slave(const broker_definitions& own, const std::string& address,
                   const broker_definitions& slave, sync_plan& plan) {
  std::string keys;
  for (const auto& [key, value] : slave.settings)
    if (const auto here = own.settings.find(key);
        here != own.settings.end() && here->second != value)
      keys.append(keys.empty() ? "" : ", ").append(key);
  if (!keys.empty())
    plan.disagreements.insert(
      "the replica at " + address + " has other values of " + keys
      + ", which would apply after a failover; align them with cafmq config set");
}

} // namespace

std::vector<missed_deletion> pending_deletions(const broker_definitions& own,
                                               const peer_definitions& masters) {
  std::vector<missed_deletion> result;
  const auto add_records_of = [&](const broker_definitions& holder) {
    for (const auto& one : holder.deletions)
      if (const auto late = masters.find(one.broker.value);
          late != masters.end() && !covers(late->second->deletions, one))
        result.push_back(one);
  };
  add_records_of(own);
  for (const auto& [broker, theirs] : masters)
    add_records_of(*theirs);
  return result;
}

deletion_plan plan_deletions(const broker_name& name, const broker_definitions& own,
                             const peer_definitions& masters, bool has_all) {
  std::set<missed_deletion> for_this_broker;
  for (const auto& [broker, theirs] : masters)
    for (const auto& one : theirs->deletions)
      if (one.broker == name) for_this_broker.insert(one);
  deletion_plan plan;
  for (const auto& one : for_this_broker)
    if (!covers(own.deletions, one)) plan.missed.push_back(one);
  for (const auto& one : own.deletions) {
    const auto late = masters.find(one.broker.value);
    if (one.broker == name ? has_all && !for_this_broker.contains(one)
                           : late != masters.end() && covers(late->second->deletions, one))
      plan.needless.push_back(one);
  }
  return plan;
}

sync_plan plan_sync(const broker_definitions& own, const peer_definitions& masters,
                    const peer_definitions& slaves) {
  sync_plan plan;
  const auto doomed = doomed_on_peers(own, masters);
  plan_topics(own, masters, doomed, plan);
  std::set<group_name> groups;
  for (const auto& [broker, theirs] : masters)
    for (const auto& [group, json] : theirs->groups)
      if (const auto here = own.groups.find(group);
          here == own.groups.end() || here->second != json)
        groups.insert(group);
  for (const auto& group : groups)
    plan_group(own, masters, doomed, group, plan);
  plan_awaited_topics(own, masters, plan);
  plan_settings(own, masters, plan);
  for (const auto& [address, slave] : slaves)
    compare_slave(own, address, *slave, plan);
  return plan;
}

} // namespace cafmq
