#include <memory>

#include "runtime/admin/changes/access_plans.hpp"
#include "runtime/console/change_context.hpp"

namespace cafmq::web {

namespace access_dialogs {

namespace {

/// The change has a client of its own, which waits longer than that of `context`.
template <class Plan>
planned_change with_users(const change_context& context, Plan plan) {
  const auto cluster = std::make_shared<admin>(
    client{with_time_for_users(context.ground.client), {.log = [](const log_line&) {}}});
  auto change = plan(user_directory{*cluster, context.form.field_or("cluster", "")});
  change.apply = [cluster, apply = std::move(change.apply)] { return apply(); };
  return change;
}

user_alteration user_in(const change_context& context) {
  return {.name = context.form.field("username"),
          .password = context.text("password"),
          .is_super = context.flag("isSuper"),
          .is_enabled = context.flag("isEnabled")};
}

planned_change create_user(const change_context& context) {
  return with_users(context,
                    [&](const auto& users) { return plan_user_creation(users, user_in(context)); });
}

planned_change update_user(const change_context& context) {
  return with_users(context,
                    [&](const auto& users) { return plan_user_update(users, user_in(context)); });
}

planned_change delete_user(const change_context& context) {
  return with_users(context, [&](const auto& users) {
    return plan_user_deletion(users, context.form.field("username"));
  });
}

planned_change set_policy(const change_context& context) {
  const auto& form = context.form;
  const policy_alteration wanted{.user = form.field("username"),
                                 .resource = form.field("resource"),
                                 .actions = form.list("actions"),
                                 .sources = form.list("sources"),
                                 .allows = context.flag("allows").value_or(true),
                                 .replaces = context.flag("replaces").value_or(false)};
  return with_users(context, [&](const auto& users) { return plan_policy(users, wanted); });
}

planned_change remove_policy(const change_context& context) {
  const auto& form = context.form;
  return with_users(context, [&](const auto& users) {
    return plan_policy_removal(users, form.field("username"), form.field("resource"),
                               form.field_or("policyType", ""));
  });
}

} // namespace

} // namespace access_dialogs

std::vector<console_change> access_changes() {
  return {{"user-create", access_dialogs::create_user},
          {"user-update", access_dialogs::update_user},
          {"user-delete", access_dialogs::delete_user},
          {"acl-set", access_dialogs::set_policy},
          {"acl-remove", access_dialogs::remove_policy}};
}

} // namespace cafmq::web
