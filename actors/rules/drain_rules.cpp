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

void broadcast_progress::follow(const std::vector<group_summary>& groups) {
  auto former = std::exchange(readers_, {});
  for (const auto& group : groups)
    for (const auto& one : group.subscriptions)
      for (const std::pair key{one.topic, group.group}; const auto& client : group.clients)
        readers_[key].try_emplace(client, std::move(former[key][client]));
}

void broadcast_progress::note(const pull_messages& pull) {
  const auto group = readers_.find({pull.topic, pull.group});
  if (group == readers_.end()) return;
  if (const auto member = group->second.find(pull.client); member != group->second.end())
    member->second[pull.queue] = std::max(pull.from, queue_offset{});
}

void broadcast_progress::add_unread(
  std::vector<unread_count>& to,
  const std::function<std::vector<queue_offset>(const topic_name&)>& ends_of) const {
  for (const auto& [key, members] : readers_) {
    const auto ends = ends_of(key.first);
    std::int64_t most = 0;
    for (const auto& [client, offsets] : members) {
      std::int64_t unread = 0;
      for (queue_id id; const auto end : ends) {
        unread += end - std::min(end, offsets.contains(id) ? offsets.at(id) : queue_offset{});
        ++id.value;
      }
      most = std::max(most, unread);
    }
    if (most > 0) to.push_back({key.first, key.second, most});
  }
}

void cluster_readers::add(const group_list& of_broker) {
  for (const auto& group : of_broker.groups) {
    if (!group.consumers) continue;
    if (group.members > 0) online.insert(group.group);
    if (group.model == message_model::broadcasting) broadcasting.push_back(group);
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
    } else if (!is_compacted(topic) // its keys are copied
               && !is_system_topic(topic.topic, config)
               && !readers.broadcast.contains(topic.topic)) {
      plan.whole.push_back({topic.topic, {}});
    }
  }
  return plan;
}

} // namespace cafmq
