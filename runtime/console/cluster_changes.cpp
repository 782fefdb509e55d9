#include "runtime/admin/changes/replica_plans.hpp"
#include "runtime/admin/changes/setting_plans.hpp"
#include "runtime/console/change_context.hpp"

namespace cafmq::web {

namespace cluster_dialogs {

namespace {

planned_change change_setting(const change_context& context) {
  const auto& form = context.form;
  change_settings wanted;
  if (context.flag("resets").value_or(false))
    wanted.resets.push_back(form.field("key"));
  else if (form.field("key").find('=') == std::string::npos)
    wanted.assignments.push_back(form.field("key") + "=" + form.field_or("value", ""));
  else
    throw page_refused(status::bad_request, "the name of a setting has no =");
  return plan_settings(context.cluster, wanted, context.brokers(), form.field_or("address", ""));
}

planned_change promote(const change_context& context) {
  const auto member = context.number("member");
  if (!member) throw page_refused(status::bad_request, "the request needs the field member");
  return plan_master_change(context.cluster, {{context.form.field("broker")}, *member});
}

planned_change forget(const change_context& context) {
  return plan_forgetting(context.cluster, {context.form.field("broker")},
                         context.form.field_or("address", ""));
}

planned_change change_controller_set(const change_context& context) {
  const auto added = context.form.list("added"), removed = context.form.list("removed");
  if (added.empty() && removed.empty())
    throw page_refused(status::bad_request, "name a controller to add or to remove");
  return plan_controller_change(context.cluster, added, removed);
}

} // namespace

} // namespace cluster_dialogs

std::vector<console_change> cluster_changes() {
  return {{"config-set", cluster_dialogs::change_setting},
          {"cluster-promote", cluster_dialogs::promote},
          {"cluster-forget", cluster_dialogs::forget},
          {"controllers-change", cluster_dialogs::change_controller_set}};
}

} // namespace cafmq::web
