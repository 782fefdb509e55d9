#include <algorithm>

#include "messages/codec/retry_origin.hpp"
#include "runtime/admin/reports/json_views.hpp"
#include "runtime/console/pages.hpp"
#include "runtime/system/actor_system.hpp"

// What the pages show of messages that wait.

namespace cafmq::web {

namespace {

constexpr std::int32_t listed_max = 100;

std::string json_of_waiting(const scheduled_message& one) {
  const auto& message = one.message;
  const auto own_topic =
    has_trusted_origin(one.topic.value) ? message.property(property::retry_topic) : "";
  return json_line{}
    .text("msgId", message.msg_id())
    .text("offsetMsgId", message.offset_msg_id())
    .text("waitsIn", message.queue_topic())
    .text("topic", own_topic.empty() ? std::string_view{one.topic.value} : own_topic)
    .text("keys", message.keys())
    .text("body", beginning_of(message))
    .number("due", one.due)
    .flag("canBeRecalled", one.can_be_recalled)
    .str();
}

/// The next ones first. `retries`: also messages that come again after they have failed.
std::string show_delayed(page_ground& ground, const page_request& request) {
  const auto now = system_wall_clock()();
  // The page is reloaded every few seconds, so it must not read millions of messages each time.
  constexpr std::size_t requests_max = 100;
  auto asked = ground.watch.cluster().scheduled_messages({{request.field_or("topic", "")},
                                                          request.field_or("key", ""),
                                                          time_in(request, "begin", 0),
                                                          time_in(request, "end", INT64_MAX),
                                                          listed_max,
                                                          request.field_or("retries", "") == "true",
                                                          requests_max});
  const bool has_no_broker = !asked && asked.error().code == errc::broker_not_exist
                             && ground.watch.latest()->cluster.report.brokers.empty();
  auto listed = has_no_broker ? scheduled_list{} : value_of(std::move(asked));
  auto& found = listed.messages;
  std::erase_if(found,
                [&](const scheduled_message& one) { return !request.may_read(one.message); });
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
    .flag("hasMore", listed.has_more)
    .flag("isPartial", listed.is_partial)
    .raw("unreachable", json_of(listed.unreachable))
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
