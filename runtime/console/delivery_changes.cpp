#include "runtime/admin/changes/delivery_changes.hpp"

#include "runtime/console/change_context.hpp"

namespace cafmq::web {

namespace {

administration::message_choice chosen_in(const change_context& context) {
  administration::message_choice choice{.key = context.text("key").value_or(""),
                                        .tags = context.text("tags").value_or(""),
                                        .sql = context.text("filter").value_or(""),
                                        .count_max =
                                          context.number("count", 1).value_or(INT64_MAX)};
  if (const auto id = context.text("id")) choice.ids.push_back(*id);
  return choice;
}

template <bool Discards>
planned_change dead_letters_in(const change_context& context) {
  return plan_dead_letters(context.cluster,
                           {{context.form.field("group")}, chosen_in(context), Discards});
}

planned_change redelivery_in(const change_context& context) {
  return plan_redelivery(
    context.cluster,
    {{context.form.field("topic")}, {context.form.field("group")}, chosen_in(context)});
}

planned_change resolution_in(const change_context& context) {
  const auto& decision = context.form.field("decision");
  if (decision != "commit" && decision != "rollback")
    throw page_refused(status::bad_request, "decision must be commit or rollback");
  return plan_resolution(context.cluster, {context.form.field("id"), decision == "commit"});
}

} // namespace

std::vector<console_change> delivery_changes() {
  return {{"dead-letter-resend", dead_letters_in<false>},
          {"dead-letter-discard", dead_letters_in<true>},
          {"message-redeliver", redelivery_in},
          {"transaction-resolve", resolution_in}};
}

} // namespace cafmq::web
