#include "actors/rules/drain_rules.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include "actors/rules/definition_rules.hpp"
#include "messages/compaction.hpp"
#include "messages/names.hpp"

namespace cafmq {

std::string drain_target_fault(const broker_status& target, const broker_settings& settings,
                               bool is_source_on_disk) {
  const auto fault = [&](const std::string& what) {
    return "broker " + target.broker.value + " " + what + "; solve that, or choose another target";
  };
  const auto& copies = target.replication.copies;
  if (!drain_target_in(settings).empty()) return fault("is also being drained");
  if (target.replication.duty != broker_duty::leading) return fault("has no master");
  if (!is_permitted_by(settings, permission::write) || !is_permitted_by(settings, permission::read))
    return fault("is not accepting sends or pulls (brokerPermission)");
  if (!target.store.accepts_messages)
    return fault("is not accepting sends (" + target.store.refusal + ")");
  if (!copies.empty() && std::ranges::none_of(copies, &copy_status::is_in_sync))
    return fault("has no slave in sync");
  if (is_source_on_disk && setting_in(settings, "store.storePathRootDir") == "")
    return fault("keeps its messages only in memory");
  return {};
}

std::string drain_source_fault(const std::vector<topic_config>& topics) {
  for (const auto& one : topics)
    if (one.attributes.contains(static_mapping_attribute))
      return "topic " + one.topic.value
             + " is a static topic, whose queues cannot move to another broker; delete it first, "
               "or "
               "move the broker to another machine by adding a replica there";
  return {};
}

std::optional<std::string> drain_to_cancel(const std::map<std::string, broker_settings>& cycle) {
  const auto is_open = [](const auto& one) {
    return is_permitted_by(one.second, permission::write);
  };
  if (std::ranges::all_of(cycle, is_open)) return std::nullopt;
  const auto rank = [&](const auto& one) {
    const auto restored = setting_in(one.second, "store.restoredAt").value_or("0");
    return std::tuple{is_open(one), restored.size(), restored};
  };
  return std::ranges::max_element(cycle, {}, rank)->first;
}

void cluster_readers::add(const group_list& of_broker) {
  for (const auto& group : of_broker.groups) {
    if (!group.consumers) continue;
    if (group.members > 0) online.insert(group.group);
    for (const auto& one : group.subscriptions)
      if (group.model == message_model::broadcasting) broadcasting[one.topic].insert(group.group);
    for (const auto& one : group.topics)
      if (group.model != message_model::broadcasting) groups[one.topic].insert(group.group);
  }
}

unread_plan plan_unread(const broker_config& config, const topic_configs& topics,
                        const group_list& here, const cluster_readers& readers,
                        const std::vector<group_description>& broadcasts) {
  unread_plan plan;
  auto absent = readers.groups;
  for (const auto& [topic, groups] : readers.broadcasting)
    absent[topic].insert(groups.begin(), groups.end());
  for (const auto& group : broadcasts) {
    std::map<topic_name, std::int64_t> lags;
    for (const auto& one : group.queues)
      if (const auto* topic = topic_among(topics.topics, one.queue.topic);
          topic != nullptr
          && one.queue.id.value < std::max(topic->read_queues, topic->write_queues))
        lags[topic->topic] += one.lag();
    for (const auto& [topic, lag] : lags) {
      absent[topic].erase(group.summary.group);
      if (lag > 0) plan.counted.push_back({topic, group.summary.group, lag});
    }
  }
  for (const auto& group : here.groups) {
    if (!group.consumers) continue;
    absent[dead_letter_topic_of(group.group)].erase(group.group); // they are moved
    absent[retry_topic_of(group.group)].insert(group.group);
    for (const auto& one : group.topics) {
      absent[one.topic].erase(group.group);
      if (one.messages > 0) plan.counted.push_back({one.topic, group.group, one.messages});
    }
  }
  for (const auto& topic : topics.topics) {
    if (const auto known = absent.find(topic.topic); known != absent.end()) {
      for (const auto& group : known->second)
        plan.whole.push_back({topic.topic, group});
    } else if (!is_compacted(topic) // its keys are copied
               && !is_system_topic(topic.topic, config)) {
      plan.whole.push_back({topic.topic, {}});
    }
  }
  return plan;
}

} // namespace cafmq
