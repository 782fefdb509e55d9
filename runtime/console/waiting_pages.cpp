#include <algorithm>
#include <charconv>
#include <map>
#include <set>

#include "messages/delay.hpp"
#include "messages/names.hpp"
#include "runtime/admin/reports/json_views.hpp"
#include "runtime/console/pages.hpp"
#include "runtime/system/actor_system.hpp"

// What the pages show of messages that wait.

namespace cafmq::web {

namespace {

constexpr std::int32_t listed_max = 100;

/// Where a message waits, and until when.
struct waiting_message {
  received_message message;
  wall_time_ms due = 0;
  bool can_be_recalled = false;
};

wall_time_ms time_of(std::string_view text) {
  wall_time_ms time = 0;
  std::from_chars(text.data(), text.data() + text.size(), time);
  return time;
}

/// Of a topic that brokers make for themselves; nothing while none runs.
std::vector<topic_queue> system_queues(admin& cluster, std::string_view topic) {
  auto found = cluster.describe_topic({std::string{topic}});
  if (!found && found.code() == errc::topic_not_exist) return {};
  return value_of(std::move(found)).queues;
}

/// The last ones of a queue.
std::vector<received_message> last_of(admin& cluster, const topic_queue& queue) {
  const auto from = std::max(queue.bounds.min.value, queue.bounds.max.value - listed_max);
  if (from == queue.bounds.max.value) return {};
  return value_of(cluster.messages_at(queue.queue, from, listed_max));
}

/// Messages that were sent for a time of their own. What was delivered or recalled stays in the
/// queue, too, and a recall is a record there.
void add_timers(admin& cluster, wall_time_ms now, std::vector<waiting_message>& to) {
  std::set<std::string> recalled;
  std::vector<waiting_message> found;
  for (const auto& queue : system_queues(cluster, timer_topic))
    for (auto& message : last_of(cluster, queue)) {
      const auto due = time_of(message.property("TIMER_OUT_MS"));
      const auto recalls = message.property("TIMER_DEL_UNIQKEY"); // topic+id
      if (!recalls.empty())
        recalled.emplace(recalls);
      else if (due > now)
        found.push_back({std::move(message), due, true});
    }
  for (auto& one : found)
    if (const auto id = one.message.msg_id();
        !recalled.contains(id)
        && !recalled.contains(std::string{one.message.property("REAL_TOPIC")} + "+" + id))
      to.push_back(std::move(one));
}

/// How long the levels of a broker are; the usual ones when it does not say.
delay_levels levels_of(page_ground& ground, const broker_name& broker) {
  constexpr std::string_view key = "store.messageDelayLevel=";
  for (const auto& one : ground.watch.latest()->cluster.report.brokers) {
    if (one.broker.name != broker || !one.status) continue;
    const auto told = ground.watch.cluster().settings(one.broker);
    if (!told) continue;
    for (const auto& line : told->lines)
      if (line.starts_with(key))
        return delay_levels::parse(line.substr(key.size())).value_or(delay_levels{});
  }
  return {};
}

/// Messages on a level: a queue for each, and the last one stored is the last one due.
void add_levels(page_ground& ground, bool with_retries, wall_time_ms now,
                std::vector<waiting_message>& to) {
  std::map<broker_name, delay_levels> levels;
  auto& cluster = ground.watch.cluster();
  for (const auto& queue : system_queues(cluster, schedule_topic)) {
    const auto& [topic, broker, id] = queue.queue;
    if (queue.bounds.min == queue.bounds.max) continue;
    if (!levels.contains(broker)) levels.emplace(broker, levels_of(ground, broker));
    const auto delay = levels.at(broker).delay(id.value + 1).count();
    if (queue.bounds.max_timestamp + delay <= now) continue;
    for (auto& message : last_of(cluster, queue)) {
      const auto due = message.store_timestamp() + delay;
      const bool is_retry = message.property("REAL_TOPIC").starts_with("%RETRY%");
      if (due > now && (with_retries || !is_retry)) to.push_back({std::move(message), due});
    }
  }
}

std::string json_of_waiting(const waiting_message& one) {
  const auto& message = one.message;
  const auto own_topic = message.property(property::retry_topic);
  return json_line{}
    .text("msgId", message.msg_id())
    .text("offsetMsgId", message.offset_msg_id())
    .text("waitsIn", message.queue_topic())
    .text("topic", own_topic.empty() ? message.property("REAL_TOPIC") : own_topic)
    .text("keys", message.keys())
    .text("body", beginning_of(message))
    .number("due", one.due)
    .flag("canBeRecalled", one.can_be_recalled)
    .str();
}

/// The next ones first. `retries`: also messages that come again after they have failed.
std::string show_delayed(page_ground& ground, const page_request& request) {
  const auto now = system_wall_clock()();
  std::vector<waiting_message> found;
  add_timers(ground.watch.cluster(), now, found);
  add_levels(ground, request.field_or("retries", "") == "true", now, found);
  std::erase_if(found, [&](const waiting_message& one) { return !request.may_read(one.message); });
  std::ranges::stable_sort(found, {}, &waiting_message::due);
  if (found.size() > listed_max) found.resize(listed_max);
  std::int64_t total = 0;
  for (const auto& one : ground.watch.latest()->cluster.report.brokers)
    if (one.status && one.status->replication.duty == broker_duty::leading)
      total += one.status->delayed;
  std::vector<std::string> rows;
  for (const auto& one : found)
    rows.push_back(json_of_waiting(one));
  return json_line{}
    .number("at", now)
    .number("total", std::max(total, std::ssize(found)))
    .raw("unreachable", unreachable_masters(ground))
    .raw("messages", json_array(rows))
    .str();
}

std::string show_transactions(page_ground& ground, const page_request&) {
  auto& cluster = ground.watch.cluster();
  const auto open = value_of(cluster.open_transactions(listed_max));
  std::vector<std::string> waiting, parked;
  for (const auto& one : open.transactions)
    waiting.push_back(json_of(one));
  for (const auto& one : value_of(cluster.parked_transactions(listed_max)).transactions)
    parked.push_back(json_of(one));
  return json_line{}
    .number("total", open.open)
    .raw("unreachable", json_of(open.unreachable))
    .raw("open", json_array(waiting))
    .raw("parked", json_array(parked))
    .str();
}

} // namespace

std::vector<page> waiting_pages() {
  return {{"delayed", show_delayed}, {"transactions", show_transactions}};
}

} // namespace cafmq::web
