#include "runtime/admin/changes/access_plans.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "actors/security/access_admin.hpp"
#include "messages/codec/digest.hpp"
#include "messages/remoting/access_bodies.hpp"
#include "runtime/admin/changes/plan_parts.hpp"
#include "runtime/admin/changes/policy_merge.hpp"
#include "runtime/admin/cluster_questions.hpp"
#include "runtime/format/json_line.hpp"

namespace cafmq {

namespace access_plans {

namespace {

using json = nlohmann::json;
using remoting::request_code;

constexpr const char* taken_later = "it takes the change from the other brokers when it is back";

/// One request to the brokers, and how its success is told.
struct access_change {
  access_request request;
  std::string user;
  std::string done_text;           ///< "created"
  std::string shown_password = {}; ///< empty: the user knows it
};

access_request request_for(request_code code, const std::string& user, const json& body = {}) {
  access_request request{static_cast<std::int32_t>(code), {{"username", user}}};
  try {
    if (!body.is_null()) request.body = body.dump();
  } catch (const json::exception&) {
    refuse(errc::invalid_parameter, "passwords and resources must be UTF-8");
  }
  return request;
}

result<access_answer> check_at_broker(const user_directory& users, access_request request) {
  request.fields[gateway::only_checks_field] = "true";
  return users.ask(request);
}

/// What the broker would log; empty: the change has no effect.
std::string effect_of(const user_directory& users, const access_request& request) {
  auto answer = value_or_refuse(check_at_broker(users, request));
  if (answer.code != 0) refuse_change(failure_in(answer));
  return std::move(answer.body);
}

/// The broker reports a failed write and a missing confirmation with the same code.
change_state state_after_failure(const user_directory& users, const access_request& request) {
  const auto left = check_at_broker(users, request);
  if (!left || left->code != 0) return change_state::unknown;
  return left->body.empty() ? change_state::partly_done : change_state::not_done;
}

void tell_success(const access_change& change, change_result& outcome) {
  json_line line;
  line.text("username", change.user).text("change", change.done_text);
  outcome.text = "user " + change.user + ": " + change.done_text + "\n";
  if (!change.shown_password.empty()) {
    line.text("password", change.shown_password);
    outcome.text += "password, shown only now: " + change.shown_password + "\n";
  }
  outcome.json_lines.push_back(line.str());
}

change_result send_change(const user_directory& users, const access_change& change,
                          const std::vector<unreachable_broker>& absent) {
  change_result outcome;
  const auto& cluster = users.brokers().front().cluster.value;
  const auto answer = users.ask(change.request);
  if (answer && answer->code == 0) {
    tell_success(change, outcome);
    outcome.brokers.push_back(
      {cluster, answer->remark.empty() ? change_state::done : change_state::partly_done,
       answer->remark});
    add_absent(outcome, absent, taken_later);
    return outcome;
  }
  const auto why = answer ? failure_in(*answer) : answer.error();
  const bool is_refusal =
    answer ? answer->code != static_cast<std::int32_t>(remoting::response_code::system_error)
           : why.code == errc::no_permission;
  const auto state = is_refusal ? change_state::not_done
                     : answer   ? state_after_failure(users, change.request)
                                : change_state::unknown;
  outcome.error = why;
  if (state == change_state::not_done) return outcome;
  outcome.brokers.push_back({cluster, state});
  if (!change.shown_password.empty())
    outcome.notes.push_back("the generated password was " + change.shown_password
                            + " (give it with --password-file when you repeat the command)");
  return outcome;
}

/// Also a change without effect is sent: its response confirms an earlier one on all brokers.
planned_change with_delivery(const user_directory& users, change_plan plan, access_change change) {
  const auto& cluster = users.brokers().front().cluster;
  const auto absent = value_or_refuse(users.cluster().absent_masters({.cluster = cluster.value}));
  add_absent(plan, absent, taken_later);
  const auto known = requests_of(users.cluster()).info();
  std::vector<broker_outcome> offline;
  for (const auto* replicas : {&known.missing, &known.stopped_slaves})
    for (const auto& one : *replicas)
      if (one.cluster == cluster
          && std::ranges::count(absent, one.broker, &unreachable_broker::broker) == 0) {
        const auto replica = one.broker.value + " at " + one.address;
        plan.warnings.push_back("the replica of " + replica + " is offline; " + taken_later);
        offline.push_back({replica, change_state::not_done, plan.warnings.back()});
      }
  return {std::move(plan), [users, change = std::move(change), absent, offline] {
            auto outcome = send_change(users, change, absent);
            if (outcome.error) return outcome;
            outcome.completes_by_itself = !offline.empty() && outcome.state() == change_state::done;
            outcome.brokers.insert(outcome.brokers.end(), offline.begin(), offline.end());
            return outcome;
          }};
}

const char* type_text(bool is_super) { return is_super ? "super" : "normal"; }
const char* status_text(bool is_enabled) { return is_enabled ? "enabled" : "disabled"; }

json body_for(const user_alteration& wanted) {
  auto body = json::object();
  if (wanted.password) body["password"] = *wanted.password;
  if (wanted.is_super) body["userType"] = *wanted.is_super ? "Super" : "Normal";
  if (wanted.is_enabled) body["userStatus"] = *wanted.is_enabled ? "enable" : "disable";
  return body;
}

std::string password_to_show(const user_alteration& wanted) {
  return wanted.shows_password ? wanted.password.value_or("") : "";
}

void add_lockout(change_plan& plan, const user_directory& users, const std::string& name,
                 const std::string& who) {
  const bool is_own = requests_of(users.cluster()).config().access_key == name;
  plan.warnings.push_back(who + " will be refused" + (is_own ? "; you are this user" : ""));
  plan.is_dangerous = true;
}

plan_loss policy_loss(const std::string& name, const access_entry& entry) {
  return {.kind = "policy",
          .text =
            "policy of user " + name + " will be removed (" + remoting::policy_text(entry) + ")",
          .count = 1};
}

json policy_body(const policy_alteration& wanted) {
  const json entry{{"resource", wanted.resource},
                   {"actions", wanted.actions},
                   {"sourceIps", wanted.sources},
                   {"decision", wanted.allows ? "Allow" : "Deny"}};
  const json policy{{"policyType", "Custom"}, {"entries", json::array({entry})}};
  return {{"policies", json::array({policy})}};
}

/// In the spelling that the broker stores.
access_entry entry_in(const access_request& request) {
  access_user parsed;
  if (const auto problem = remoting::read_policies(request.body, parsed)) refuse(problem);
  return parsed.entries.front();
}

} // namespace

} // namespace access_plans

planned_change plan_user_creation(const user_directory& users, const user_alteration& wanted) {
  using namespace access_plans;
  auto request = request_for(request_code::create_user, wanted.name, body_for(wanted));
  request.fields[gateway::may_exist_field] = "true";
  change_plan plan{.summary = "create user " + wanted.name};
  if (!effect_of(users, request).empty())
    plan.steps.push_back({.subject = "user " + wanted.name,
                          .after = std::string{type_text(wanted.is_super.value_or(false))} + ", "
                                   + status_text(wanted.is_enabled.value_or(true))});
  return with_delivery(users, std::move(plan),
                       {std::move(request), wanted.name, "created", password_to_show(wanted)});
}

planned_change plan_user_update(const user_directory& users, const user_alteration& wanted) {
  using namespace access_plans;
  const auto& name = wanted.name;
  const auto user = users.require(name).user;
  auto request = request_for(request_code::update_user, name, body_for(wanted));
  effect_of(users, request);
  change_plan plan{.summary = "update user " + name};
  const auto subject = "user " + name;
  const bool is_super = wanted.is_super.value_or(user.is_super);
  const bool is_enabled = wanted.is_enabled.value_or(user.is_enabled);
  const auto password_only = body_for({.name = name, .password = wanted.password});
  const bool has_new_password =
    wanted.password
    && !effect_of(users, request_for(request_code::update_user, name, password_only)).empty();
  if (has_new_password) plan.steps.push_back({subject, {}, "password", "the old one", "a new one"});
  add_step(plan, {subject, {}, "type", type_text(user.is_super), type_text(is_super)});
  add_step(plan, {subject, {}, "status", status_text(user.is_enabled), status_text(is_enabled)});
  if (user.is_enabled && !is_enabled)
    add_lockout(plan, users, name, "programs that connect as " + name);
  else if (user.is_enabled && has_new_password)
    add_lockout(plan, users, name, "programs that use the old password of " + name);
  else if (!is_enabled && has_new_password)
    plan.warnings.push_back("user " + name + " stays disabled");
  if (user.is_super && !is_super) {
    plan.warnings.push_back("user " + name + " will have only what its "
                            + std::to_string(user.entries.size()) + " policies allow");
    plan.is_dangerous = true;
  }
  return with_delivery(users, std::move(plan),
                       {std::move(request), name, "updated", password_to_show(wanted)});
}

planned_change plan_user_deletion(const user_directory& users, const std::string& name) {
  using namespace access_plans;
  auto request = request_for(request_code::delete_user, name);
  effect_of(users, request);
  change_plan plan{.summary = "delete user " + name};
  const auto found = users.find(name);
  if (found) {
    const auto& user = found->user;
    plan.steps.push_back(
      {.subject = "user " + name,
       .before = std::string{type_text(user.is_super)} + ", " + status_text(user.is_enabled)});
    for (const auto& entry : user.entries)
      plan.losses.push_back(policy_loss(name, entry));
    if (user.is_enabled) add_lockout(plan, users, name, "programs that connect as " + name);
    request.fields[gateway::expected_policies_field] = sha256_hex(found->policies);
  }
  return with_delivery(users, std::move(plan),
                       {std::move(request), name, found ? "deleted" : "does not exist"});
}

planned_change plan_policy(const user_directory& users, const policy_alteration& wanted) {
  using namespace access_plans;
  const auto& name = wanted.user;
  auto request = request_for(request_code::update_acl, name, policy_body(wanted));
  const auto [user, policies] = users.require(name);
  const auto named = entry_in(request);
  effect_of(users, request);
  auto next = named;
  change_plan plan{.summary = remoting::policy_text(named) + " for user " + name};
  const auto known = std::ranges::find_if(user.entries, [&](const access_entry& one) {
    return !one.is_default && one.resource == named.resource;
  });
  const bool is_known = known != user.entries.end();
  if (is_known && wanted.replaces) {
    if (const auto rest = unnamed_part(*known, named); rest.actions != 0)
      plan.losses.push_back(policy_loss(name, rest));
  } else if (is_known) {
    const auto merged = merged_policy(*known, named);
    if (!merged)
      refuse(errc::no_permission,
             "user " + name + " would lose \"" + remoting::policy_text(unnamed_part(*known, named))
               + "\", because a resource has only one decision and one list of addresses; name "
                 "the same ones, or replace the whole policy (--replace)");
    next = *merged;
  }
  if (is_known && known->sources != next.sources && !known->sources.empty()) {
    plan.warnings.push_back("the policy will no longer be limited to " + known->sources);
    plan.is_dangerous = true;
  }
  if (user.is_super) plan.warnings.push_back("policies do not apply to the super user " + name);
  add_step(plan, {"user " + name,
                  {},
                  "policy for " + named.resource,
                  is_known ? remoting::policy_text(*known) : "",
                  remoting::policy_text(next)});
  request.body = remoting::single_policy_body(next);
  request.fields[gateway::expected_policies_field] = sha256_hex(policies);
  return with_delivery(users, std::move(plan), {std::move(request), name, "policy set"});
}

planned_change plan_policy_removal(const user_directory& users, const std::string& name,
                                   const std::string& resource, const std::string& type) {
  using namespace access_plans;
  if (resource.empty()) refuse(errc::invalid_parameter, "the resource must not be empty");
  const auto [user, policies] = users.require(name);
  auto request = request_for(request_code::delete_acl, name);
  request.fields.insert({{"resource", resource},
                         {"policyType", type},
                         {gateway::expected_policies_field, sha256_hex(policies)}});
  effect_of(users, request);
  auto rest = user;
  if (const auto problem = remoting::delete_policies(resource, type, rest)) refuse(problem);
  change_plan plan{.summary = "remove the policy of user " + name + " for " + resource};
  for (const auto& entry : user.entries) {
    if (std::ranges::count(rest.entries, entry) > 0) continue;
    plan.steps.push_back(
      {"user " + name, {}, "policy for " + entry.resource, remoting::policy_text(entry), {}});
    plan.losses.push_back(policy_loss(name, entry));
    if (!entry.allows) plan.warnings.emplace_back("other policies may then allow what it denies");
  }
  const auto done = plan.steps.empty() ? "has no such policy" : "policy removed";
  return with_delivery(users, std::move(plan), {std::move(request), name, done});
}

} // namespace cafmq
