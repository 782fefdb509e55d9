#include "runtime/admin/changes/backoff_text.hpp"
#include "runtime/admin/changes/group_plans.hpp"
#include "runtime/admin/changes/reset_plans.hpp"
#include "runtime/console/change_context.hpp"

namespace cafmq::web {

namespace {

template <class T>
T needed_field(std::optional<T> value, const std::string& name) {
  if (!value) throw page_refused(status::bad_request, "the request needs the field " + name);
  return *value;
}

planned_change plan_group_settings(const change_context& context, group_existence existence) {
  group_update request{
    {context.form.field("group")},
    {.retries = context.small_number("retries"), .may_consume = context.flag("consuming")},
    std::nullopt,
    existence};
  if (const auto text = context.text("backoff")) {
    request.backoff = parse_backoff(*text);
    if (!request.backoff) throw page_refused(status::bad_request, backoff_forms);
  }
  return plan_group_update(context.cluster, request);
}

planned_change plan_new_group(const change_context& context) {
  return plan_group_settings(context, group_existence::must_be_new);
}

planned_change plan_changed_group(const change_context& context) {
  return plan_group_settings(context, group_existence::must_exist);
}

planned_change plan_deleted_group(const change_context& context) {
  return plan_group_deletion(context.cluster, {context.form.field("group")});
}

group_target reset_target_in(const change_context& context) {
  using to = group_target::to;
  const auto& place = context.form.field("place");
  if (place == "first") return {to::first};
  if (place == "last") return {to::last};
  if (place == "like") return {to::group, 0, {context.form.field("like")}};
  if (place != "time" && place != "offset")
    throw page_refused(status::bad_request, "place must be first, last, time, offset or like");
  return {place == "time" ? to::time : to::offset, needed_field(context.number(place), place)};
}

planned_change plan_reset_offsets(const change_context& context) {
  auto target = reset_target_in(context);
  if (const auto queue = context.small_number("queue")) target.queue = queue_id{*queue};
  if (const auto broker = context.text("broker")) target.broker = broker_name{*broker};
  return plan_group_reset(context.cluster,
                          {{context.form.field("group")}, {context.form.field("topic")}, target});
}

planned_change plan_skipped_message(const change_context& context) {
  const auto& form = context.form;
  const message_queue queue{{form.field("topic")},
                            {form.field("broker")},
                            {needed_field(context.small_number("queue"), "queue")}};
  return plan_message_skip(
    context.cluster,
    {{form.field("group")}, queue, {needed_field(context.number("offset"), "offset")}});
}

planned_change plan_lane(const change_context& context, const lane_alteration& change) {
  return plan_lane_update(context.cluster,
                          {{context.form.field("parent")}, {context.form.field("lane")}, change});
}

planned_change plan_changed_lane(const change_context& context) {
  constexpr std::int32_t whole = 100;
  return plan_lane(context, {.percent = context.small_number("percent", 0, whole)});
}

planned_change plan_closed_lane(const change_context& context) {
  return plan_lane(context, {lane_alteration::verb::close});
}

} // namespace

std::vector<console_change> group_changes() {
  return {{"group-create", plan_new_group},     {"group-set", plan_changed_group},
          {"group-delete", plan_deleted_group}, {"group-reset", plan_reset_offsets},
          {"group-skip", plan_skipped_message}, {"lane-set", plan_changed_lane},
          {"lane-close", plan_closed_lane}};
}

} // namespace cafmq::web
