#include "runtime/admin/reset_questions.hpp"

#include <algorithm>
#include <map>
#include <vector>

#include "runtime/admin/group_questions.hpp"
#include "runtime/admin/topic_questions.hpp"

namespace cafmq::administration {

namespace {

/// no_offset: the other group has not begun there.
queue_offset offset_for(const cluster_questions& cluster, const broker_info& broker,
                        const topic_queue& queue, const group_target& target) {
  const auto& [min, max, oldest, newest] = queue.bounds;
  switch (target.place) {
    case group_target::to::first: return min;
    case group_target::to::last: return max;
    case group_target::to::offset: return std::clamp(queue_offset{target.value}, min, max);
    case group_target::to::time:
      return cluster
        .ask_broker<found_offset>(broker, search_offset{queue.queue.topic, queue.queue.id,
                                                        target.value, time_boundary::lower})
        .offset;
    case group_target::to::group:
      return committed_offset(cluster, broker, target.group, {queue.queue.topic, queue.queue.id});
  }
  return no_offset;
}

/// Why no queue is moved.
std::string nothing_there(const topic_name& topic, const group_target& target) {
  const auto where = target.broker ? " on broker " + target.broker->value : "";
  if (target.queue)
    return "topic " + topic.value + " has no queue " + std::to_string(target.queue->value) + where;
  if (target.place == group_target::to::group)
    return "group " + target.group.value + " has not begun in topic " + topic.value + where;
  return "topic " + topic.value + " has no queues" + where;
}

} // namespace

group_move move_group(const cluster_questions& cluster, const group_name& group,
                      const topic_name& topic, const group_target& target, bool only_shows) {
  if (target.place == group_target::to::group)
    describe_group(cluster, target.group); // refuses where there is none; this one may be new
  else
    describe_group(cluster, group);
  const auto shown = cluster.route(topic);
  const auto description = describe_topic(cluster, topic);
  if (!description.unreachable.empty()) {
    const auto& [queues, problem, missing_ms] = description.unreachable.front();
    refuse(errc::broker_not_exist,
           "nothing was changed: broker " + queues.broker.value + ": " + problem);
  }
  group_move result;
  std::map<broker_name, std::vector<queue_position>> wanted;
  std::map<broker_name, broker_info> brokers;
  for (const auto& queue : description.queues) {
    if (target.queue && queue.queue.id != *target.queue) continue;
    if (target.broker && queue.queue.broker != *target.broker) continue;
    const auto& name = queue.queue.broker;
    if (!brokers.contains(name)) {
      auto master = master_of(shown, name);
      if (!master) refuse(master.error());
      brokers.emplace(name, std::move(*master));
    }
    const auto& broker = brokers.at(name);
    const local_queue local{topic, queue.queue.id};
    const auto before = committed_offset(cluster, broker, group, local);
    const auto after = offset_for(cluster, broker, queue, target);
    if (after == no_offset) continue;
    result.queues.push_back({queue.queue, before, after});
    wanted[name].push_back({local, after, {}}); // a member may be further than its last commit
  }
  if (result.queues.empty()) refuse(errc::invalid_parameter, nothing_there(topic, target));
  if (only_shows) return result;
  for (auto& [name, positions] : wanted) {
    const auto& broker = brokers.at(name);
    const auto done =
      cluster.try_broker<offsets_committed>(broker, reset_offsets{group, std::move(positions)});
    if (!done && code_of(done.error()) == errc::request_timeout)
      result.is_complete = false;
    else if (!done)
      refuse(broker, done.error());
  }
  return result;
}

} // namespace cafmq::administration
