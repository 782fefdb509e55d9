#include "runtime/admin/unstarted_queues.hpp"

#include <algorithm>
#include <set>

#include "actors/rules/group_start.hpp"
#include "actors/rules/start_position.hpp"
#include "messages/admin/group_changes.hpp"
#include "messages/names.hpp"
#include "runtime/admin/admin_result.hpp"

namespace cafmq::administration {

namespace {

using readers_by_topic = std::map<topic_name, std::set<group_name>>;

reported_group& reported_entry(lag_report& report, const group_name& group) {
  for (auto& one : report.groups)
    if (one.group.summary.consumers && one.group.summary.group == group) return one;
  std::erase_if(report.groups, [&](const reported_group& one) {
    return one.group.summary.group == group && one.group.summary.members == 0;
  });
  auto& added = report.groups.emplace_back();
  added.group.summary.group = group;
  return added;
}

void add_waiting_queues(reported_group& entry, const std::vector<group_queue>& queues) {
  const auto& topic = queues.front().queue.topic;
  topic_lag sum{topic};
  for (const auto& one : queues) {
    sum.messages += one.lag();
    sum.waiting_since = older(sum.waiting_since, one.waiting_since);
    entry.group.queues.push_back(one);
  }
  sum.ready = sum.messages;
  sum.ready_since = sum.waiting_since;
  auto& summary = entry.group.summary;
  summary.lag += sum.messages;
  summary.waiting_since = older(summary.waiting_since, sum.waiting_since);
  summary.topics.insert(std::ranges::lower_bound(summary.topics, topic, {}, &topic_lag::topic),
                        sum);
  auto& details = entry.details.topics;
  details.insert(std::ranges::lower_bound(details, topic, {}, &topic_lag_details::topic),
                 topic_lag_details{topic, sum.messages});
}

readers_by_topic readers_in_reports(const std::vector<caf::expected<lag_report>>& reports) {
  readers_by_topic readers;
  for (const auto& report : reports) {
    if (!report) continue;
    for (const auto& [group, details] : report->groups)
      for (const auto& topic : topics_read_by(group.summary)) {
        const auto own =
          std::ranges::lower_bound(details.topics, topic, {}, &topic_lag_details::topic);
        if (own == details.topics.end() || own->topic != topic || !own->is_dropped)
          readers[topic].insert(group.summary.group);
      }
  }
  return readers;
}

readers_by_topic readers_lacking_in(const lag_report& report, readers_by_topic readers) {
  for (const auto& one : report.groups)
    for (const auto& read : one.group.summary.topics)
      if (const auto found = readers.find(read.topic); found != readers.end())
        found->second.erase(one.group.summary.group);
  std::erase_if(readers, [](const auto& one) { return one.second.empty(); });
  return readers;
}

/// A broker checks the permission before it looks for the topic.
bool may_hold_topic(const cluster_questions& cluster, const broker_name& broker,
                    const topic_name& topic, const caf::error& why) {
  if (code_of(why) == errc::topic_not_exist) return false;
  const auto route = result_of([&] { return cluster.route(topic); });
  return !route || std::ranges::count(route->brokers, broker, &broker_route::broker) > 0;
}

void complete_lag_report(const cluster_questions& cluster, const std::vector<broker_info>& masters,
                         const broker_info& broker, const readers_by_topic& lacking,
                         lag_report& report) {
  std::vector<get_topic_stats> requests;
  requests.reserve(lacking.size());
  for (const auto& [topic, groups] : lacking)
    requests.push_back({topic});
  const auto responses = cluster.ask_many<topic_stats>(broker, requests);
  const auto holds_messages = [](const queue_stats& one) {
    return one.bounds.max > one.bounds.min;
  };
  std::map<group_name, group_origin> origins;
  for (std::size_t i = 0; i < requests.size(); ++i) {
    const auto& topic = requests[i].topic;
    const auto& stored = responses[i];
    if (stored ? std::ranges::none_of(stored->queues, holds_messages)
               : !may_hold_topic(cluster, broker.name, topic, stored.error()))
      continue;
    for (const auto& group : lacking.at(topic)) {
      const auto& origin = origins.try_emplace(group, cluster, masters, group).first->second;
      const auto waiting = result_of([&] {
        if (!stored) refuse(broker, stored.error());
        return origin.waiting_in(broker, topic, *stored);
      });
      if (waiting && waiting->empty()) continue;
      auto& entry = reported_entry(report, group);
      if (waiting) add_waiting_queues(entry, *waiting);
      const auto accuracy = !waiting                 ? lag_accuracy::unknown
                            : origin.is_exact(topic) ? lag_accuracy::exact
                                                     : lag_accuracy::estimated;
      entry.details.accuracy = std::max(entry.details.accuracy, accuracy);
    }
  }
}

} // namespace

group_origin::group_origin(const cluster_questions& cluster,
                           const std::vector<broker_info>& masters, const group_name& group)
    : cluster_(&cluster) {
  for (const auto& known : cluster.ask_all<group_config>(masters, get_group_config{group})) {
    if (!known) continue;
    const auto& settings = known->settings;
    if (!settings) continue;
    merge_start(start_, settings->observed.start);
    const auto& filters = settings->observed.filters;
    filters_.insert(filters_.end(), filters.begin(), filters.end());
    has_lanes_ |= !settings->lane_history.empty();
    has_own_rules_ |= !starts_by_subscription(*settings);
  }
}

consume_from group_origin::from_in(const topic_name& topic) const {
  if (has_own_rules_ || is_retry_topic(topic)) return consume_from::first_offset;
  for (const auto& one : start_.topics)
    if (one.topic == topic && !one.is_broadcasting) return one.from;
  return consume_from::group_start;
}

/// Only the consumer knows the time of CONSUME_FROM_TIMESTAMP.
bool group_origin::is_exact(const topic_name& topic) const {
  return !has_lanes_ && !has_own_rules_ && from_in(topic) != consume_from::timestamp
         && std::ranges::count(filters_, topic, &subscription::topic) == 0;
}

queue_offset group_origin::offset_in(const broker_info& broker, const local_queue& queue,
                                     const queue_bounds& bounds) const {
  const auto from = from_in(queue.topic);
  if (bounds.max <= bounds.min || from == consume_from::first_offset
      || from == consume_from::timestamp)
    return bounds.min;
  const auto search = [&](wall_time_ms time) {
    return cluster_->ask_broker<found_offset>(broker, search_offset{queue.topic, queue.id, time})
      .offset;
  };
  if (from == consume_from::group_start && is_young_queue(search(earliest_local_time)))
    return bounds.min;
  const auto time = start_time(start_, queue.topic, from);
  return time ? std::clamp(search(*time), bounds.min, bounds.max) : bounds.max;
}

std::vector<group_queue> group_origin::waiting_in(const broker_info& broker,
                                                  const topic_name& topic,
                                                  const topic_stats& stored) const {
  std::vector<group_queue> waiting;
  if (has_own_rules_) return waiting;
  for (const auto& [id, bounds] : stored.queues) {
    const auto first = offset_in(broker, {topic, id}, bounds);
    if (first >= bounds.max) continue;
    const bool is_whole = first == bounds.min;
    waiting.push_back({{topic, id},
                       {},
                       is_whole ? no_offset : first,
                       bounds.max,
                       bounds.min,
                       is_whole ? bounds.min_timestamp : 0});
  }
  return waiting;
}

std::vector<topic_name> topics_read_by(const group_summary& group) {
  std::vector<topic_name> topics;
  if (!group.consumers || group.model == message_model::broadcasting) return topics;
  for (const auto& one : group.topics)
    if (!is_retry_topic(one.topic) && !is_dead_letter_topic(one.topic)
        && !one.topic.value.starts_with(light_prefix))
      topics.push_back(one.topic);
  return topics;
}

void add_unstarted_queues(const cluster_questions& cluster, const std::vector<broker_info>& masters,
                          std::vector<caf::expected<lag_report>>& reports) {
  if (masters.size() < 2) return;
  const auto readers = readers_in_reports(reports);
  std::vector<broker_info> responders;
  for (std::size_t i = 0; i < masters.size(); ++i)
    if (reports[i]) responders.push_back(masters[i]);
  for (std::size_t i = 0; i < masters.size(); ++i) {
    if (!reports[i] && code_of(reports[i].error()) != errc::group_not_exist) continue;
    lag_report added;
    auto& report = reports[i] ? *reports[i] : added;
    if (const auto lacking = readers_lacking_in(report, readers); !lacking.empty())
      complete_lag_report(cluster, responders, masters[i], lacking, report);
    if (!added.groups.empty()) reports[i] = std::move(added);
  }
}

} // namespace cafmq::administration
