#include "runtime/migration/migration_check.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "actors/gateway/attribute_check.hpp"
#include "messages/compaction.hpp"
#include "messages/deduplication.hpp"
#include "messages/remoting/json_values.hpp"
#include "messages/topic_size_limit.hpp"

namespace cafmq::migration {

namespace {

using differences = std::vector<difference>;

std::string setting_of(const live_cluster& cluster, const master& broker, const std::string& key) {
  const auto& settings = cluster.settings_of(broker);
  return settings.contains(key) ? settings.at(key) : std::string{};
}

bool has_flag(const live_cluster& cluster, const master& broker, const std::string& key) {
  return setting_of(cluster, broker, key) == "true";
}

void check_compacted(const live_cluster& cluster, const cluster_state& state,
                     const topic_name& topic, differences& to) {
  const auto subject = "topic " + topic.value;
  const auto wanted = final_config(state, topic);
  int count = 0;
  for (const auto& target : state.targets) {
    const auto known = target.topics.find(topic);
    // The key came with the release that lets no copy replace a newer value.
    if (!state.is_reverse && !cluster.settings_of(target).contains("tieredStoreGiveUp"))
      to.push_back({true, subject, "is compacted; upgrade broker " + target.name.value + " first"});
    else if (known != target.topics.end()
             && (++count > 1 || !cafmq::is_compacted(known->second)
                 || (known->second.write_queues != wanted.write_queues
                     && known->second.write_queues != 1)))
      to.push_back({true, subject,
                    "is compacted, so it must go to one broker, with that policy and its number of "
                    "queues; delete it on broker "
                      + target.name.value});
  }
  to.push_back({false, subject,
                "is compacted: the newest message of each key is copied to one broker, with "
                  + std::to_string(wanted.write_queues)
                  + (wanted.write_queues == 1 ? " queue. " : " queues. ")
                  + (state.is_reverse ? "Its producers fail until they have the new route"
                                      : "Its groups get these messages again")});
}

void check_topics(const live_cluster& cluster, const cluster_state& state,
                  const consumer_modes& consumers, differences& to) {
  const auto settle_ms = cluster.options().settle_ms;
  std::set<topic_name> topics;
  for (const auto& source : state.sources)
    for (const auto& [name, config] : source.topics)
      topics.insert(name);
  for (const auto& name : topics) {
    const auto subject = "topic " + name.value;
    const auto attributes = final_config(state, name).attributes;
    if (const auto problem = gateway::check_attributes({attributes.begin(), attributes.end()}))
      to.push_back({true, subject, sentence(problem)});
    if (is_compacted(state, name)) check_compacted(cluster, state, name, to);
    if (state.is_reverse && std::ranges::any_of(state.sources, [&](const master& one) {
          return one.topics.contains(name)
                 && deduplication_window_of(one.topics.at(name)).count() > 0;
        }))
      to.push_back({false, subject, "deduplicates, but Apache's brokers store every repeat"});
    if (state.is_reverse && std::ranges::any_of(state.sources, [&](const master& one) {
          return one.topics.contains(name) && size_limit_of(one.topics.at(name)).bytes > 0;
        }))
      to.push_back({false, subject, "has a size limit, which Apache's brokers do not have"});
    if (!state.ordered.contains(name)) continue;
    if (consumers.broadcast.contains(name))
      to.push_back({true, subject,
                    "is ordered, and broadcasting consumers would skip the messages that are held "
                    "back; add --unordered "
                      + name.value});
    else
      to.push_back({false, subject,
                    "is ordered: its consumers pause for about "
                      + std::to_string(2 * settle_ms / 1'000) + " to "
                      + std::to_string(3 * settle_ms / 1'000)
                      + " s, or until its old queues are empty; producers do not pause"});
  }
}

void check_source(live_cluster& cluster, const master& source, differences& to) {
  const auto subject = "broker " + source.name.value;
  for (const auto& part : source.owed.uncounted)
    to.push_back({false, subject, "its " + part + " cannot be counted; wait for them yourself"});
  if (const auto unread = source.owed.total_unread(); unread > 0)
    to.push_back({false, subject,
                  std::to_string(unread)
                    + " dead letters, abandoned transactions and messages of topics without a "
                      "group are not moved; consume them, or add --drop-unread"});
  if (cluster.options().is_reverse) return;
  const auto topics = cluster.calls().ask_json(
    source.address, {remoting::request_code::get_all_topic_configs}, "list its topics");
  for (const auto& item : member(topics, "topicQueueMappingDetailMap").items())
    to.push_back(
      {true, "topic " + item.key(), "is a static topic, whose queues cannot be migrated"});
  if (has_flag(cluster, source, "aclEnable") && !has_flag(cluster, source, "authenticationEnabled"))
    to.push_back(
      {false, subject, "its users are in plain_acl.yml; give CafMQ's brokers a copy of that file"});
}

void check_access(live_cluster& cluster, const master& source, const master& target,
                  differences& to) {
  const auto subject = "broker " + target.name.value;
  const auto is_on = [&](const master& broker, const char* key) {
    return has_flag(cluster, broker, key) || has_flag(cluster, broker, "aclEnable");
  };
  for (const char* key : {"authenticationEnabled", "authorizationEnabled"})
    if (is_on(source, key) != is_on(target, key))
      return to.push_back({true, subject,
                           std::string{"differs from "} + source.name.value + " in " + key
                             + "; configure both alike"});
  const auto known = users_of(cluster, target);
  for (const auto& [name, is_readable] : users_of(cluster, source))
    if (!is_readable && !known.contains(name))
      to.push_back({true, "user " + name,
                    "cannot be copied, because broker " + source.name.value
                      + " does not show its password; create it on broker " + target.name.value});
}

/// For the defaults that differ from Apache's.
const char* effect_of_setting(std::string_view key, std::string_view value) {
  if (key == "cleanFileForciblyEnable" && value == "false")
    return ": a full disk refuses sends, instead of deleting the oldest messages";
  if (key == "fileReservedTime" && value == "-1")
    return ": unread messages do not expire, so delete the groups that are unused";
  return "";
}

void check_settings(const live_cluster& cluster, const master& source, const master& target,
                    differences& to) {
  for (const char* key :
       {"autoCreateTopicEnable", "brokerRole", "cleanFileForciblyEnable", "fileReservedTime",
        "flushDiskType", "maxMessageSize", "messageDelayLevel", "timerMaxDelaySec",
        "traceTopicEnable", "transactionCheckMax"}) {
    const auto before = setting_of(cluster, source, key), after = setting_of(cluster, target, key);
    if (!before.empty() && !after.empty() && before != after)
      to.push_back({false, "broker " + target.name.value,
                    std::string{key}.append(" is ").append(after).append(", but ").append(before)
                      + " on " + source.name.value + effect_of_setting(key, after)});
  }
}

} // namespace

bool has_password(const nlohmann::json& user) {
  return remoting::text_at(user, "password").find_first_not_of('*') != std::string::npos;
}

std::map<std::string, bool> users_of(live_cluster& cluster, const master& broker) {
  std::map<std::string, bool> result;
  const bool is_cafmq = cluster.settings_of(broker).contains("plainAclFile");
  if (!has_flag(cluster, broker, "authenticationEnabled")
      && !(is_cafmq && has_flag(cluster, broker, "aclEnable")))
    return result;
  for (const auto& user : cluster.calls().ask_json(
         broker.address, {remoting::request_code::list_users}, "list its users"))
    result[remoting::text_at(user, "username")] = has_password(user);
  return result;
}

std::vector<difference> check_cluster(live_cluster& cluster, const cluster_state& state,
                                      const consumer_modes& consumers) {
  differences result;
  check_topics(cluster, state, consumers, result);
  for (const auto& source : state.sources) {
    check_source(cluster, source, result);
    for (const auto& target : state.targets) {
      check_access(cluster, source, target, result);
      if (&source == &state.sources.front()) check_settings(cluster, source, target, result);
    }
  }
  return result;
}

} // namespace cafmq::migration
