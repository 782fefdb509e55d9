#include "runtime/migration/migration_plan.hpp"

#include <algorithm>
#include <string_view>

#include "messages/compaction.hpp"
#include "messages/deduplication.hpp"
#include "messages/names.hpp"
#include "messages/topic_size_limit.hpp"
#include "messages/transactions.hpp"

namespace cafmq::migration {

namespace {

/// The permissions that any of these masters gives the topic.
std::int32_t any_permission(const std::vector<master>& masters, const topic_name& topic) {
  std::int32_t result = 0;
  for (const auto& one : masters)
    if (const auto found = one.topics.find(topic); found != one.topics.end())
      result |= found->second.perm;
  return result;
}

bool any_lacks(const std::vector<master>& masters, const topic_name& topic, std::int32_t bits) {
  return std::ranges::any_of(masters, [&](const master& one) {
    return one.topics.contains(topic) && (one.topics.at(topic).perm & bits) != bits;
  });
}

/// Whether these masters take messages that consumers may not read yet.
bool holds_back(const std::vector<master>& masters, const topic_name& topic, std::int32_t wanted) {
  return (wanted & permission::read) != 0 && std::ranges::any_of(masters, [&](const master& one) {
           const auto found = one.topics.find(topic);
           return found != one.topics.end() && found->second.writable()
                  && !found->second.readable();
         });
}

bool is_drained(const std::vector<master>& masters, const topic_name& topic,
                wall_time_ms quiet_since) {
  return std::ranges::all_of(masters, [&](const master& one) {
    const auto& owed = one.owed;
    return (!owed.lag.contains(topic) || owed.lag.at(topic) == 0)
           && (!owed.last_write.contains(topic) || owed.last_write.at(topic) <= quiet_since);
  });
}

std::set<topic_name> source_topics(const cluster_state& cluster) {
  std::set<topic_name> result;
  for (const auto& source : cluster.sources)
    for (const auto& [name, config] : source.topics)
      result.insert(name);
  return result;
}

bool is_missing(const cluster_state& cluster, const topic_name& topic) {
  const auto lacks = [&](const master& one) { return !one.topics.contains(topic); };
  return is_compacted(cluster, topic) ? std::ranges::all_of(cluster.targets, lacks)
                                      : std::ranges::any_of(cluster.targets, lacks);
}

std::optional<step_kind> next_step(const cluster_state& cluster, const topic_name& topic,
                                   wall_time_ms quiet_since) {
  if (is_missing(cluster, topic)) return step_kind::copy;
  if (cluster.last_change > quiet_since) return std::nullopt;
  const auto old = any_permission(cluster.sources, topic);
  const auto now = any_permission(cluster.targets, topic);
  const bool lacks_keys = std::ranges::any_of(
    cluster.sources, [&](const master& one) { return has_uncopied_keys(one, topic); });
  if (cluster.is_reverse && is_compacted(cluster, topic)
      && (lacks_keys || cluster.paused.contains(topic) || (old & permission::write) != 0))
    return step_kind::copy_keys;
  if (holds_back(cluster.sources, topic, now) && (now & permission::write) == 0)
    return is_drained(cluster.targets, topic, quiet_since)
             ? std::optional{step_kind::release_source}
             : std::nullopt;
  if ((old & permission::write) != 0) {
    const bool is_open = !any_lacks(cluster.targets, topic, permission::write);
    return is_open && cluster.unrouted.contains(topic) ? step_kind::close
                                                       : step_kind::switch_writes;
  }
  if (lacks_keys) return step_kind::copy_keys;
  if ((old & permission::read) != 0 && any_lacks(cluster.targets, topic, permission::read)
      && is_drained(cluster.sources, topic, quiet_since))
    return step_kind::release;
  return std::nullopt;
}

/// Empty if nothing is.
std::string why_unread(const backlog& owed) {
  for (const auto& [topic, count] : owed.unread) {
    const auto number = std::to_string(count);
    if (count == 0) continue;
    if (topic.value == parked_topic)
      return "it has " + number + " abandoned transactions; settle them, or add --drop-unread";
    return (is_dead_letter_topic(topic)
              ? "topic " + topic.value + " has " + number + " dead letters"
              : "no group consumes the " + number + " messages of topic " + topic.value)
           + "; consume them, delete the topic, or add --drop-unread";
  }
  if (owed.unknown_readers.empty()) return {};
  return "the progress of " + *owed.unknown_readers.begin()
         + " is unknown; add --drop-unread when they have caught up";
}

bool begins_with_any(std::string_view name, std::initializer_list<std::string_view> beginnings) {
  return std::ranges::any_of(beginnings, [&](auto one) { return name.starts_with(one); });
}

bool is_any_of(std::string_view name, std::initializer_list<std::string_view> names) {
  return std::ranges::find(names, name) != names.end();
}

} // namespace

std::int64_t backlog::total_lag() const {
  std::int64_t sum = 0;
  for (const auto& [topic, count] : lag)
    sum += count;
  return sum;
}

std::int64_t backlog::total_unread() const {
  std::int64_t sum = 0;
  for (const auto& [topic, count] : unread)
    sum += count;
  return sum;
}

bool backlog::is_empty() const {
  return total_lag() + retries + delayed + timers + transactions + pops == 0;
}

std::vector<step> next_steps(const cluster_state& cluster, wall_time_ms now,
                             std::int64_t settle_ms) {
  std::vector<step> result;
  for (const auto& topic : source_topics(cluster))
    if (const auto kind = next_step(cluster, topic, now - settle_ms))
      result.push_back({*kind, topic});
  return result;
}

void add_other_readers(cluster_state& cluster, const std::set<std::string>& ignored_groups) {
  std::map<topic_name, std::set<std::string>> readers;
  for (const auto* side : {&cluster.sources, &cluster.targets})
    for (const auto& broker : *side)
      for (const auto& [topic, groups] : broker.groups)
        readers[topic].insert(groups.begin(), groups.end());
  for (auto& source : cluster.sources)
    for (const auto& [topic, stored] : source.owed.stored) {
      if (stored == 0 || !source.topics.contains(topic) || is_compacted(cluster, topic)) continue;
      const auto own = source.groups.find(topic);
      for (const auto& group : readers[topic]) {
        source.owed.unread.erase(topic);
        if (ignored_groups.contains(group)
            || (own != source.groups.end() && own->second.contains(group)))
          continue;
        source.owed.lag[topic] += stored;
        source.owed.lagging_groups.insert(group);
      }
    }
}

void add_broadcasts(cluster_state& cluster, const std::set<topic_name>& topics) {
  for (auto& source : cluster.sources)
    for (const auto& [topic, stored] : source.owed.stored)
      if (stored > 0 && topics.contains(topic))
        source.owed.unknown_readers.insert("the broadcasting consumers of topic " + topic.value);
}

std::string why_needed(const cluster_state& cluster, const master& source, wall_time_ms now,
                       std::int64_t settle_ms) {
  for (const auto& [name, config] : source.topics) {
    if (is_missing(cluster, name)) return "topic " + name.value + " is not copied";
    if (config.writable()) return "topic " + name.value + " is open for writing";
    if (has_uncopied_keys(source, name) || cluster.paused.contains(name))
      return "the keys of the compacted topic " + name.value + " are not copied";
  }
  if (!source.owed.is_empty()) return "it has unfinished messages";
  if (const auto held = held_topics(cluster); !held.empty())
    return "the consumers of ordered topic " + held.begin()->value + " are not released";
  if (cluster.last_change > now - settle_ms) return "clients may still have the old routes";
  for (const auto& [topic, time] : source.owed.last_write)
    if (time > now - settle_ms) return "topic " + topic.value + " was written to recently";
  if (!source.owed.uncounted.empty())
    return "its " + source.owed.uncounted.front() + " cannot be counted";
  return cluster.drops_unread ? std::string{} : why_unread(source.owed);
}

topic_config final_config(const cluster_state& cluster, const topic_name& topic) {
  topic_config result{topic, 0, 0, 0, 0, false, {}};
  for (const auto& source : cluster.sources)
    if (const auto found = source.topics.find(topic); found != source.topics.end()) {
      const auto& one = found->second;
      result.read_queues = std::max(result.read_queues, one.read_queues);
      result.write_queues = std::max(result.write_queues, one.write_queues);
      result.sys_flag |= one.sys_flag;
      result.order |= one.order;
      result.attributes.insert(one.attributes.begin(), one.attributes.end());
    }
  // Keys from several brokers change their queue numbers, and each must stay in one queue.
  if (cafmq::is_compacted(result) && std::ranges::count_if(cluster.sources, [&](const master& one) {
                                       return one.topics.contains(topic);
                                     }) > 1)
    result.read_queues = result.write_queues = 1;
  std::erase_if(result.attributes, [](const auto& one) { return one.first.starts_with("cafmq."); });
  if (cluster.is_reverse) // Apache refuses attributes that it does not know
    for (const auto* own : {deduplication_attribute, size_limit_attribute, size_policy_attribute})
      result.attributes.erase(own);
  result.perm = any_permission(cluster.sources, topic) | any_permission(cluster.targets, topic);
  return result;
}

bool is_compacted(const cluster_state& cluster, const topic_name& topic) {
  return std::ranges::any_of(cluster.sources, [&](const master& one) {
    return one.topics.contains(topic) && cafmq::is_compacted(one.topics.at(topic));
  });
}

cluster_state with_target_of(const cluster_state& cluster, const topic_name& topic) {
  auto result = cluster;
  std::stable_partition(result.targets.begin(), result.targets.end(),
                        [&](const master& one) { return one.topics.contains(topic); });
  if (result.targets.size() > 1)
    result.targets.erase(result.targets.begin() + 1, result.targets.end());
  return result;
}

key_copy_progress keys_of(const master& source, const topic_name& topic) {
  const auto& owed = source.owed;
  return {owed.last_write.contains(topic) ? owed.last_write.at(topic) : 0,
          owed.written.contains(topic) ? owed.written.at(topic) : 0};
}

bool has_uncopied_keys(const master& source, const topic_name& topic) {
  const auto& copied = source.copied_keys;
  return source.topics.contains(topic) && cafmq::is_compacted(source.topics.at(topic))
         && !(copied.contains(topic) ? copied.at(topic) : key_copy_progress{})
               .covers(keys_of(source, topic));
}

std::set<topic_name> held_topics(const cluster_state& cluster) {
  auto result = source_topics(cluster);
  std::erase_if(result, [&](const topic_name& topic) {
    return !holds_back(cluster.targets, topic, any_permission(cluster.sources, topic));
  });
  return result;
}

// RocketMQ: TopicValidator.java, MixAll.java.
bool is_application_topic(const topic_name& topic, const std::set<std::string>& server_names) {
  const auto& name = topic.value;
  constexpr std::string_view reply = "_REPLY_TOPIC";
  const bool is_for_replies =
    name.ends_with(reply) && server_names.contains(name.substr(0, name.size() - reply.size()));
  return !is_retry_topic(topic) && !is_dead_letter_topic(topic) && !server_names.contains(name)
         && !is_for_replies && !begins_with_any(name, {"rmq_sys_", "RMQ_SYS_"})
         && !is_any_of(name,
                       {"TBW102", "SELF_TEST_TOPIC", "BenchmarkTest", "OFFSET_MOVED_EVENT",
                        "SCHEDULE_TOPIC_XXXX", "TRANS_CHECK_MAX_TIME_TOPIC", "CHECKPOINT_TOPIC"});
}

bool is_application_group(const std::string& group) {
  return !begins_with_any(group, {"CID_RMQ_SYS_", "CID_ONSAPI_", "CID_ONS-HTTP-PROXY"})
         && !is_any_of(group, {"TOOLS_CONSUMER", "FILTERSRV_CONSUMER", "SELF_TEST_C_GROUP"});
}

} // namespace cafmq::migration
