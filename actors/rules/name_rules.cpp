#include "actors/rules/name_rules.hpp"

#include <algorithm>
#include <array>
#include <string_view>

#include "config/broker_config.hpp"
#include "messages/codec/repeat_records.hpp"
#include "messages/codec/trace_records.hpp"
#include "messages/delay.hpp"
#include "messages/message.hpp"
#include "messages/metadata_log.hpp"
#include "messages/transactions.hpp"

namespace cafmq {

namespace {

constexpr std::string_view benchmark_topic = "BenchmarkTest";
constexpr std::string_view offset_moved_topic = "OFFSET_MOVED_EVENT";
constexpr std::string_view system_prefix = "rmq_sys_";

constexpr std::array closed_topics{
  schedule_topic,     half_topic,  half_ends_topic,   parked_topic,   self_test_topic,
  offset_moved_topic, timer_topic, timer_marks_topic, metadata_topic, repeats_topic};

constexpr std::int32_t benchmark_queues = 1'024;
constexpr std::int32_t auto_create_key_queues = 8;
constexpr std::int32_t cluster_topic_queues = 16;

bool begins_with(const topic_name& topic, std::string_view prefix) {
  return std::string_view{topic.value}.starts_with(prefix);
}

topic_config make_topic(std::string_view name, std::int32_t queues,
                        std::int32_t perm = permission::read_write) {
  topic_config result;
  result.topic.value = name;
  result.read_queues = result.write_queues = queues;
  result.perm = perm;
  return result;
}

} // namespace

bool is_open_to_clients(const topic_name& topic) {
  return std::find(closed_topics.begin(), closed_topics.end(), topic.value) == closed_topics.end();
}

bool is_system_topic(const topic_name& topic, const cluster_name& cluster,
                     const broker_name& broker) {
  const auto& name = topic.value;
  return !is_open_to_clients(topic) || name == auto_create_topic_key || name == benchmark_topic
         || name == trace_topic || begins_with(topic, system_prefix) || name == cluster.value
         || name == broker.value || name == cluster.value + std::string{reply_topic_suffix};
}

bool is_system_topic(const topic_name& topic, const broker_config& config) {
  return is_system_topic(topic, {config.broker_cluster_name}, {config.broker_name});
}

std::string reply_topic_of(const broker_config& config) {
  return config.broker_cluster_name + std::string{reply_topic_suffix};
}

bool is_reply_topic(const topic_name& topic, const broker_config& config) {
  const auto& cluster = config.broker_cluster_name;
  return topic.value.size() == cluster.size() + reply_topic_suffix.size()
         && topic.value.starts_with(cluster) && topic.value.ends_with(reply_topic_suffix);
}

bool is_tools_group(const group_name& group) {
  return group.value == tools_group || group.value == schedule_group
         || group.value == transaction_group;
}

std::vector<topic_config> system_topics(const broker_config& config) {
  constexpr auto inheritable = permission::read_write | permission::inherit;
  std::vector<topic_config> result{
    make_topic(self_test_topic, 1),
    make_topic(benchmark_topic, benchmark_queues),
    make_topic(config.broker_cluster_name, cluster_topic_queues, inheritable),
    make_topic(config.broker_name, 1, inheritable),
    make_topic(offset_moved_topic, 1),
    make_topic(schedule_topic, delay_levels::parse(config.store.message_delay_level)
                                 .value_or(delay_levels{})
                                 .count()), // a queue for each
    make_topic(reply_topic_of(config), 1),
    make_topic(half_topic, 1),
    make_topic(half_ends_topic, 1),
    make_topic(parked_topic, 1),
    make_topic(trace_topic, 1),
    make_topic(timer_topic, 1),
    make_topic(timer_marks_topic, 1),
    make_topic(repeats_topic, 1),
    make_topic(metadata_topic, 1, 0), // closed to clients
  };
  if (config.auto_create_topic_enable)
    result.push_back(make_topic(auto_create_topic_key,
                                std::max(auto_create_key_queues, config.default_topic_queue_nums),
                                inheritable));
  return result;
}

} // namespace cafmq
