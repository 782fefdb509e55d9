#include "runtime/testing/scenario/cluster/cluster_setup.hpp"

#include "runtime/admin/compacted_topic.hpp"

namespace cafmq::scenario {

std::string ensure_topic(const client& through, const topic_role& topic,
                         const std::string& broker) {
  if (topic.is_static) return "a static topic is created with mqadmin updateStaticTopic";
  topic_alteration wanted{topic.queues, topic.queues};
  if (!topic.type.empty())
    wanted.type = topic.type == "FIFO"   ? message_type::fifo
                  : topic.type == "LITE" ? message_type::lite
                                         : message_type::priority;
  const auto ensured = topic.is_compacted
                         ? compacted_topic{through, {topic.name}}.create(wanted, {.broker = broker})
                         : admin{through}.ensure_topic({topic.name}, wanted, {.broker = broker});
  if (!ensured) return ensured.message();
  for (const auto& [name, part] : ensured->brokers) {
    if (part.outcome == topic_outcome::failed) return name.value + ": " + part.problem;
    if (part.outcome == topic_outcome::differs)
      return "is different on " + name.value + "; cafmq topic update changes it";
  }
  return {};
}

} // namespace cafmq::scenario
