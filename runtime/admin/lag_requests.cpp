#include "runtime/admin/lag_requests.hpp"

#include <algorithm>

#include "actors/rules/advised_command.hpp"
#include "messages/admin/group_list.hpp"
#include "messages/groups.hpp"
#include "messages/names.hpp"
#include "messages/remoting/native_request.hpp"
#include "runtime/admin/group_questions.hpp"
#include "runtime/admin/missed_deletion_requests.hpp"

namespace cafmq::administration {

namespace {

caf::expected<lag_report> lag_report_of(const cluster_questions& cluster, const broker_info& broker,
                                        const get_lag& request) {
  const auto encoded = cluster.try_broker<encoded_lag_report>(broker, request);
  if (!encoded) return encoded.error();
  return remoting::decode_native<lag_report>(encoded->bytes, SIZE_MAX);
}

} // namespace

std::vector<caf::expected<lag_report>> lag_reports_of(const cluster_questions& cluster,
                                                      const std::vector<broker_info>& brokers,
                                                      const get_lag& request) {
  return cluster.in_parallel(
    brokers, [&](const broker_info& one) { return lag_report_of(cluster, one, request); });
}

void add_details(const lag_details& from, lag_details& whole) {
  whole.accuracy = std::max(whole.accuracy, from.accuracy);
  whole.is_paused |= from.is_paused;
  for (const auto& one : from.topics) {
    const auto sum =
      std::ranges::lower_bound(whole.topics, one.topic, {}, &topic_lag_details::topic);
    if (sum == whole.topics.end() || sum->topic != one.topic) {
      whole.topics.insert(sum, one);
      continue;
    }
    sum->at_most += one.at_most;
    sum->is_dropped |= one.is_dropped;
    sum->is_read_unordered |= one.is_read_unordered;
  }
}

std::vector<broker_name> brokers_with_offsets(const consumer_group& known,
                                              const topic_name& topic) {
  const auto& group = known.summary.group;
  if (std::ranges::count(known.summary.subscriptions, topic, &subscription::topic) > 0)
    refuse(errc::no_permission, "members of group " + group.value + " subscribe to topic "
                                  + topic.value + "; stop them, or change their subscription");
  std::vector<broker_name> brokers;
  if (known.awaited_topics.contains(topic)) brokers = known.awaited_topics.at(topic);
  for (const auto& [queue, position] : known.queues)
    if (queue.topic == topic && std::ranges::count(brokers, queue.broker) == 0)
      brokers.push_back(queue.broker);
  if (brokers.empty() && known.unreachable.empty())
    refuse(errc::topic_not_exist,
           "group " + group.value + " has no offsets in topic " + topic.value
             + "; see its topics with: " + advised_command("group show", {group.value}));
  return brokers;
}

deleted_group remove_topic_from_group(const cluster_questions& cluster, const group_name& group,
                                      const topic_name& topic) {
  const auto known = describe_group(cluster, group, queue_scope::all);
  deleted_group result{brokers_with_offsets(known, topic), known.unreachable};
  delete_everywhere(cluster, {{}, group, topic}, {}, [&] {
    for (const auto& name : result.brokers) {
      const auto master = cluster.masters({.broker = name.value}).front();
      const auto removed =
        cluster.try_broker<offsets_committed>(master, remove_group_topic{group, topic});
      // The group may not have reached this broker yet.
      if (!removed && code_of(removed.error()) != errc::group_not_exist)
        refuse(master, removed.error());
    }
  });
  return result;
}

} // namespace cafmq::administration
