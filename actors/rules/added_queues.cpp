#include "actors/rules/added_queues.hpp"

#include <algorithm>
#include <charconv>

#include "actors/rules/definition_rules.hpp"

namespace cafmq {

wall_time_ms groups_started_until(const topic_config& cluster_topic, const broker_name& other) {
  wall_time_ms result = 0;
  const auto& all = cluster_topic.attributes;
  if (const auto mark = all.find(std::string{groups_started_prefix} + other.value);
      mark != all.end())
    std::from_chars(mark->second.data(), mark->second.data() + mark->second.size(), result);
  return result;
}

std::vector<queue_position> added_queues(const topic_config* before, const topic_config& now) {
  const auto count = [](const topic_config& of) {
    return std::max(of.read_queues, of.write_queues);
  };
  std::vector<queue_position> result;
  for (auto id = before != nullptr ? count(*before) : 0; id < count(now); ++id)
    result.push_back({{now.topic, {id}}, {0}, {now.created, 0}});
  return result;
}

std::vector<queue_position> missing_starts(const group_progress& group,
                                           const std::vector<queue_position>& added) {
  const auto topic_of = [](const queue_position& one) -> const topic_name& {
    return one.queue.topic;
  };
  std::vector<queue_position> result;
  for (const auto& one : added)
    if (std::ranges::binary_search(group.offsets, one.queue.topic, {}, topic_of)
        && !std::ranges::binary_search(group.offsets, one.queue, {}, &queue_position::queue))
      result.push_back(one);
  return result;
}

std::vector<topic_config> topics_added_later(const std::vector<topic_config>& own,
                                             const std::vector<topic_config>& other) {
  constexpr wall_time_ms one_command = 1'000; // which creates a topic on one broker after another
  std::vector<topic_config> result;
  for (const auto& topic : own)
    if (const auto* there = topic_among(other, topic.topic);
        there != nullptr && there->created < topic.created - one_command)
      result.push_back(topic);
  return result;
}

} // namespace cafmq
