#include "actors/rules/drain_rules.hpp"

#include <algorithm>

#include "actors/rules/definition_rules.hpp"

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

void cluster_readers::add(const group_list& of_broker) {
  for (const auto& group : of_broker.groups) {
    if (!group.consumers) continue;
    if (group.members > 0) online.insert(group.group);
    for (const auto& one : group.subscriptions)
      if (group.model == message_model::broadcasting) broadcast.insert(one.topic);
    for (const auto& one : group.topics)
      if (group.model != message_model::broadcasting) groups[one.topic].insert(group.group);
  }
}

unread_plan plan_unread(const broker_config& config, const topic_configs& topics,
                        const group_list& here, const cluster_readers& readers) {
  unread_plan plan;
  auto absent = readers.groups;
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
    } else if (!is_system_topic(topic.topic, config) && !readers.broadcast.contains(topic.topic)) {
      plan.whole.push_back({topic.topic, {}});
    }
  }
  return plan;
}

} // namespace cafmq
