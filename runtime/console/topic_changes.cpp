#include <thread>

#include "runtime/admin/changes/topic_plans.hpp"
#include "runtime/admin/changes/topic_values.hpp"
#include "runtime/admin/topic_questions.hpp"
#include "runtime/console/change_context.hpp"

namespace cafmq::web {

namespace {

topic_alteration topic_settings_in(const change_context& context) {
  const auto queues = [&](const char* name) {
    return context.small_number(name, 1, typed_queues_max);
  };
  const auto text = [&](const char* name) { return context.form.field_or(name, ""); };
  return value_of(
    parse_topic_settings({queues("queues"), queues("read-queues"), queues("write-queues"),
                          text("perm"), text("type"), text("retention"), text("size-limit"),
                          text("at-limit"), text("deduplicate"), context.flag("order") == true}));
}

planned_change plan_new_topic(const change_context& context) {
  return plan_topic_creation(
    context.cluster,
    {{context.form.field("topic")}, topic_settings_in(context), context.brokers()});
}

/// A browser does not wait for consumers as long as a command does.
removal_wait brief_removal_wait() {
  constexpr int rounds_max = 10;
  return [rounds = 0](const std::vector<unread_messages>& unread) mutable -> std::string {
    if (++rounds > rounds_max)
      return "the last queues get no new messages, but are not removed yet"
             + (unread.empty() ? ""
                               : ", because messages must be consumed: " + unread_by_group(unread))
             + ". Repeat this change to finish it.";
    std::this_thread::sleep_for(administration::queue_removal_interval);
    return {};
  };
}

planned_change plan_changed_topic(const change_context& context) {
  return plan_topic_update(
    context.cluster,
    {{context.form.field("topic")},
     topic_settings_in(context),
     context.brokers(),
     context.flag("drop") == true ? unread_policy::give_up : unread_policy::keep},
    brief_removal_wait());
}

planned_change plan_deleted_topic(const change_context& context) {
  return plan_topic_deletion(context.cluster, {{context.form.field("topic")}, context.brokers()});
}

} // namespace

std::vector<console_change> topic_changes() {
  return {{"topic-create", plan_new_topic},
          {"topic-update", plan_changed_topic},
          {"topic-delete", plan_deleted_topic}};
}

} // namespace cafmq::web
