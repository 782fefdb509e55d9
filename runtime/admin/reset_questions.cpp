#include "runtime/admin/reset_questions.hpp"

#include <algorithm>
#include <map>
#include <vector>

#include "actors/rules/offset_reset.hpp"
#include "messages/admin/group_description.hpp"
#include "messages/admin/offset_reset.hpp"
#include "runtime/admin/group_questions.hpp"
#include "runtime/admin/topic_questions.hpp"

namespace cafmq::administration {

namespace {

queue_offset offset_for(const cluster_questions& cluster, const broker_info& broker,
                        const reset_plan& plan) {
  if (const auto* search = std::get_if<search_offset>(&plan))
    return cluster.ask_broker<found_offset>(broker, *search).offset;
  if (const auto* other = std::get_if<fetch_offsets>(&plan))
    return committed_offset(cluster, broker, other->group, other->queues.front());
  return std::get<queue_offset>(plan);
}

} // namespace

group_move move_group(const cluster_questions& cluster, const group_name& group,
                      const topic_name& topic, const group_target& target, bool only_shows) {
  describe_group(cluster, required_group(group, target)); // refuses where there is none
  const auto shown = cluster.route(topic);
  auto description = describe_topic(cluster, topic);
  std::erase_if(description.unreachable, [&](const unreachable_queues& one) {
    return target.broker && one.queues.broker != *target.broker;
  });
  if (!description.unreachable.empty()) {
    const auto& [queues, problem, missing_ms] = description.unreachable.front();
    refuse(
      errc::broker_not_exist,
      "nothing was changed: broker " + queues.broker.value + ": " + problem
        + (missing_ms ? "; start it, or run cafmq cluster forget " + queues.broker.value : ""));
  }
  group_move result;
  std::map<broker_name, std::vector<queue_position>> wanted;
  std::map<broker_name, broker_info> brokers;
  for (const auto& queue : description.queues) {
    const auto& name = queue.queue.broker;
    if (!brokers.contains(name)) {
      auto master = master_of(shown, name);
      if (!master) refuse(master.error());
      brokers.emplace(name, std::move(*master));
    }
    const auto& broker = brokers.at(name);
    const local_queue local{topic, queue.queue.id};
    const auto after = offset_for(cluster, broker, plan_reset(target, queue.queue, queue.bounds));
    if (after == no_offset) continue;
    const auto before = committed_offset(cluster, broker, group, local);
    result.queues.push_back({queue.queue, before, after});
    wanted[name].push_back({local, after, {}}); // a member may be further than its last commit
  }
  if (result.queues.empty()) refuse(nothing_to_reset(topic, target));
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
