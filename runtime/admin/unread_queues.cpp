#include "runtime/admin/unread_queues.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace cafmq::administration {

std::vector<unread_messages> unread_messages_in(const topic_name& topic, const broker_name& broker,
                                                const topic_stats& stored,
                                                const std::vector<group_description>& groups,
                                                queue_range range) {
  std::map<queue_id, std::int64_t> held;
  std::map<queue_id, queue_offset> ends; // groups do not see messages that wait for replicas
  for (const auto& [queue, bounds] : stored.queues) {
    if (range.contains(queue) && bounds.max > bounds.min) held[queue] = bounds.max - bounds.min;
    ends[queue] = bounds.max;
  }
  std::vector<unread_messages> unread;
  std::set<queue_id> consumed; // by some group, at least in part
  for (const auto& group : groups)
    for (const auto& queue : group.queues) {
      // A queue that holds nothing may still owe a group its unacknowledged pops.
      if (queue.queue.topic != topic || !range.contains(queue.queue.id)) continue;
      consumed.insert(queue.queue.id);
      const auto lag = std::max(queue.max, ends[queue.queue.id]) - queue.first_waiting();
      if (lag > 0)
        unread.push_back({{topic, broker, queue.queue.id}, lag, group.summary.group, queue.owner});
    }
  for (const auto& [queue, count] : held)
    if (!consumed.contains(queue)) unread.push_back({{topic, broker, queue}, count});
  return unread;
}

std::vector<unread_messages> unread_in(const cluster_questions& cluster, const broker_info& broker,
                                       const topic_name& topic, queue_range range) {
  const auto stored = cluster.ask_broker<topic_stats>(broker, get_topic_stats{topic, range.end});
  const auto was_used = [&](const auto& one) {
    const auto& [queue, bounds] = one;
    return range.contains(queue) && bounds.max.value > 0;
  };
  if (std::ranges::none_of(stored.queues, was_used)) return {};
  std::vector<group_description> groups;
  for (const auto& summary : cluster.ask_broker<group_list>(broker, list_groups{}).groups) {
    if (!summary.consumers || summary.model == message_model::broadcasting) continue;
    auto group =
      cluster.try_broker<group_description>(broker, cafmq::describe_group{summary.group, true});
    if (group)
      groups.push_back(std::move(*group));
    else if (code_of(group.error()) != errc::group_not_exist) // deleted just now
      refuse(broker, group.error());
  }
  return unread_messages_in(topic, broker.name, stored, groups, range);
}

} // namespace cafmq::administration
