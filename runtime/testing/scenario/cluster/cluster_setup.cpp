#include "runtime/testing/scenario/cluster/cluster_setup.hpp"

#include "messages/names.hpp"
#include "messages/remoting/static_topics.hpp"
#include "runtime/admin/cluster_questions.hpp"
#include "runtime/admin/compacted_topic.hpp"

namespace cafmq::scenario {

namespace {

/// The commands cannot create one, so each master is asked directly.
std::string ensure_static_topic(const client& through, const story& of, const topic_role& topic,
                                const std::string& broker) {
  const visit here;
  try {
    const cluster_questions cluster{through.core()};
    std::string problem = "no master is registered";
    for (const auto& one : cluster.brokers()) {
      if (one.id != 0 || (!broker.empty() && one.name.value != broker)) continue;
      topic_config config;
      config.topic = {topic.name};
      config.read_queues = config.write_queues = topic.queues;
      config.attributes[static_mapping_attribute] =
        static_mapping_of(of, topic, topic.queues, one.name.value);
      cluster.ask_broker<topic_changed>(one, update_topic{config, false});
      problem.clear();
    }
    return problem;
  } catch (const refused& end) {
    return end.why.sentence;
  }
}

} // namespace

std::string static_mapping_of(const story& of, const topic_role& topic, std::int32_t queues,
                              const std::string& broker) {
  const auto brokers = topic.brokers.empty() ? broker_names(of) : topic.brokers;
  remoting::static_mapping mapping{broker, "__global__", 1, queues * std::ssize(brokers)};
  for (std::int64_t id = 0; id < queues; ++id)
    mapping.logical.push_back(queues * (std::ranges::find(brokers, broker) - brokers.begin()) + id);
  return remoting::attributes_of(mapping).at(static_mapping_attribute).value_or("");
}

std::string ensure_topic(const client& through, const story& of, const topic_role& topic,
                         const std::string& broker) {
  if (topic.is_static) return ensure_static_topic(through, of, topic, broker);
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
