#include "runtime/admin/scheduled_requests.hpp"

#include <algorithm>
#include <map>
#include <utility>

#include "messages/codec/delayed_records.hpp"
#include "messages/codec/properties.hpp"
#include "messages/delay.hpp"
#include "messages/names.hpp"
#include "runtime/admin/admin_result.hpp"

namespace cafmq::administration {

topic_name destination_of(const received_message& waiting) {
  return {std::string{waiting.property("REAL_TOPIC")}};
}

message_recalled delivery_of_timer(const received_message& timer) {
  if (timer.queue_topic() != timer_topic) return {};
  std::string due;
  append_property(due, "TIMER_OUT_MS", timer.property("TIMER_OUT_MS"));
  return {destination_of(timer), timer_code(due)};
}

message_query list_of_scheduled(const scheduled_query& query) {
  return {.topic = query.topic,
          .key = query.key,
          .due = time_range{query.due_from, query.due_until},
          .accepts = [is_any = query.with_retries || !query.topic.value.empty()](auto& message) {
            return is_any || !is_retry_topic(destination_of(message));
          }};
}

scheduled_message as_scheduled(const listed_message& listed) {
  auto topic = destination_of(listed.message);
  const bool is_timer = listed.message.queue_topic() == timer_topic && !is_retry_topic(topic);
  return {listed.message, std::move(topic), listed.due, is_timer};
}

earliest_messages earliest_scheduled(const cluster_questions& cluster, message_query query,
                                     std::size_t count_max, const page_limits& limits) {
  if (count_max == 0) refuse(errc::invalid_parameter, "ask for at least one message");
  earliest_messages result;
  std::multimap<wall_time_ms, listed_message> earliest;
  auto masters = cluster.find_masters();
  if (const auto& wanted = query.broker; !wanted.empty()) {
    std::erase_if(masters.there, [&](const auto& one) { return one.name.value != wanted; });
    std::erase_if(masters.missing, [&](const auto& one) { return one.broker.value != wanted; });
  }
  for (const auto& one : masters.missing)
    result.gaps.push_back(
      {.broker = one.broker, .problem = one.problem, .missing_ms = one.missing_ms});
  for (const auto& master : masters.there) {
    query.broker = master.name.value;
    message_cursor cursor{cluster, query};
    auto end = cursor.read(limits, [&](const listed_message& one) {
      earliest.emplace(one.due, one);
      if (earliest.size() <= count_max) return;
      earliest.erase(std::prev(earliest.end()));
      result.has_more = true;
      query.due->end = earliest.rbegin()->first - 1;
      cursor.limit_due(query.due->end);
    });
    result.is_partial |= !end.is_last();
    std::ranges::move(end.gaps, std::back_inserter(result.gaps));
  }
  for (const auto& [due, one] : earliest)
    result.messages.push_back(as_scheduled(one));
  return result;
}

scheduled_list scheduled_messages(const cluster_questions& cluster, const scheduled_query& query) {
  const auto requests = std::min<std::size_t>(query.requests_max, INT64_MAX);
  auto found = earliest_scheduled(cluster, list_of_scheduled(query), query.count_max,
                                  {.requests = static_cast<std::int64_t>(requests)});
  return {std::move(found.messages), found.has_more, found.is_partial, unreachable_in(found.gaps)};
}

message_recalled recall_scheduled(const cluster_questions& cluster, const scheduled_message& one) {
  auto recalled = std::move(recall_scheduled(cluster, std::span{&one, 1}).front());
  if (!recalled) throw refused{recalled.error()};
  return std::move(*recalled);
}

std::vector<result<message_recalled>> recall_scheduled(const cluster_questions& cluster,
                                                       std::span<const scheduled_message> all) {
  std::vector<result<message_recalled>> results;
  std::map<std::string, std::vector<std::size_t>> by_broker;
  for (const auto& one : all) {
    if (one.can_be_recalled && !one.message.property(property::unique_key).empty())
      by_broker[one.message.broker()].push_back(results.size());
    results.emplace_back(
      failure{errc::invalid_parameter,
              "message " + one.message.msg_id()
                + " cannot be recalled: it waits on a delay level, or is a retry"});
  }
  for (const auto& [name, places] : by_broker) {
    std::vector<cafmq::recall_message> requests;
    for (const auto at : places)
      requests.push_back(
        {std::string{all[at].message.property(property::unique_key)}, all[at].topic, all[at].due});
    const auto master = result_of([&] { return cluster.masters({.broker = name}).front(); });
    if (!master) {
      for (const auto at : places)
        results[at] = master.error();
      continue;
    }
    auto at = places.begin();
    for (const auto& reply : cluster.ask_master_many<message_recalled>(*master, requests))
      results[*at++] = result_of([&] {
        if (!reply) refuse(*master, reply.error());
        return *reply;
      });
  }
  return results;
}

} // namespace cafmq::administration
