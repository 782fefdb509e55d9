#include "runtime/console/group_pages.hpp"

#include "runtime/admin/admin_result.hpp"
#include "runtime/admin/changes/group_plans.hpp"
#include "runtime/admin/changes/reset_plans.hpp"
#include "runtime/format/json_line.hpp"

namespace cafmq::web {

namespace {

std::string values_json(const broker_name& broker, const named_values& values) {
  json_line line;
  line.text("brokerName", broker.value);
  for (const auto& [name, value] : values)
    line.text(name, value);
  return line.str();
}

/// Of the masters that respond.
std::string show_group_settings(page_ground& ground, const page_request& request) {
  std::vector<std::string> rows;
  for (const auto& [broker, values] :
       value_of(group_values_by_broker(ground.watch.cluster(), {request.field("group")})))
    rows.push_back(values_json(broker, values));
  return json_line{}.raw("brokers", json_array(rows)).str();
}

/// Only its offset, because the page `messages` decides who may read it.
std::string show_next_offset(page_ground& ground, const page_request& request) {
  const message_queue queue{{request.field("topic")},
                            {request.field("broker")},
                            {static_cast<std::int32_t>(request.number_or("queue", 0))}};
  const auto next = value_of(result_of(
    [&] { return next_message_of(ground.watch.cluster(), {request.field("group")}, queue); }));
  return json_line{}.raw("offset", next ? std::to_string(next->queue_offset()) : "null").str();
}

} // namespace

std::vector<page> group_pages() {
  return {{"group-settings", show_group_settings}, {"next-offset", show_next_offset}};
}

} // namespace cafmq::web
