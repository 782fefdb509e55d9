#include <algorithm>
#include <utility>

#include "messages/codec/retry_origin.hpp"
#include "runtime/admin/admin_result.hpp"
#include "runtime/admin/scheduled_requests.hpp"
#include "runtime/console/list_pages.hpp"
#include "runtime/system/actor_system.hpp"

namespace cafmq::web {

namespace {

std::string scheduled_row(const scheduled_message& one) {
  const auto message = one.message; // a copy, which takes the decompressed body with it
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

json_line next_due_line(page_ground& ground, const page_request& request, message_query query) {
  // The page is reloaded every few seconds, so it must not read millions of timers each time.
  const page_limits of_each_broker{.time = std::chrono::milliseconds{500}};
  query.accepts = [&, own = std::move(query.accepts)](const received_message& message) {
    return own(message) && request.may_read(message);
  };
  const auto found = value_of(result_of([&] {
    return administration::earliest_scheduled(requests_of(ground.watch.cluster()), query,
                                              static_cast<std::size_t>(interactive_page.count),
                                              of_each_broker);
  }));
  std::vector<std::string> rows;
  rows.reserve(found.messages.size());
  for (const auto& one : found.messages)
    rows.push_back(scheduled_row(one));
  return page_line({.gaps = found.gaps}, rows)
    .flag("hasMore", found.has_more)
    .flag("isPartial", found.is_partial);
}

json_line all_scheduled_line(page_ground& ground, const page_request& request,
                             message_query query) {
  const auto page = read_page(ground, request, std::move(query), [](const listed_message& one) {
    return scheduled_row(administration::as_scheduled(one));
  });
  return page_line(page.end, page.rows);
}

} // namespace

std::string find_scheduled(page_ground& ground, const page_request& request) {
  const auto now = system_wall_clock()();
  const bool with_retries = request.field_or("retries", "") == "true";
  auto query = administration::list_of_scheduled({.topic = {request.field_or("topic", "")},
                                                  .key = request.field_or("key", ""),
                                                  .due_from = time_in(request, "begin", 0),
                                                  .due_until = time_in(request, "end", INT64_MAX),
                                                  .with_retries = with_retries});
  auto line = request.field_or("all", "") == "true"
                ? all_scheduled_line(ground, request, std::move(query))
                : next_due_line(ground, request, std::move(query));
  std::int64_t total = 0;
  for (const auto& one : ground.watch.latest()->cluster.report.brokers)
    if (one.status && one.status->replication.duty == broker_duty::leading)
      total += one.status->scheduled + (with_retries ? one.status->scheduled_retries : 0);
  return line.number("at", now).number("total", total).str();
}

} // namespace cafmq::web
