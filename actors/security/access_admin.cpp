#include "actors/security/access_admin.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include "actors/security/internal_requests.hpp"
#include "messages/codec/digest.hpp"
#include "messages/errors.hpp"
#include "messages/remoting/access_bodies.hpp"

namespace cafmq::gateway {

namespace {

using remoting::request_code;
using remoting::response_code;

access_answer refused(const std::string& why, response_code code = response_code::no_permission) {
  return {static_cast<std::int32_t>(code), why, {}};
}

access_answer invalid(const caf::error& why) {
  return refused(sentence(why), response_code::invalid_parameter);
}

access_answer create(access_list& made, const std::string& name, const access_request& request,
                     bool may_exist) {
  access_user fresh;
  const auto problem = remoting::read_user(request.body, fresh);
  if (const auto known = made.users.find(name); known != made.users.end()) {
    fresh.entries = known->second.entries;
    if (may_exist && !problem && fresh == known->second) return {};
    return refused("user " + name + " already exists");
  }
  if (problem) return invalid(problem);
  if (const auto wrong = remoting::check_user_name(name)) return invalid(wrong);
  made.users[name] = std::move(fresh);
  return {};
}

access_answer change(access_list& made, const std::string& name, const access_request& request) {
  const auto code = static_cast<request_code>(request.code);
  if (code == request_code::delete_user) {
    made.users.erase(name);
    return {};
  }
  const auto known = made.users.find(name);
  if (known == made.users.end()) return refused("there is no user " + name);
  auto changed = known->second;
  const auto problem = code == request_code::update_user
                         ? remoting::read_user(request.body, changed)
                       : code == request_code::delete_acl
                         ? remoting::delete_policies(field_of(request, "resource"),
                                                     field_of(request, "policyType"), changed)
                         : remoting::read_policies(request.body, changed);
  if (problem) return invalid(problem);
  known->second = std::move(changed);
  return {};
}

std::optional<access_user> copy_of(const access_list& list, const std::string& name) {
  const auto found = list.users.find(name);
  return found == list.users.end() ? std::nullopt : std::optional{found->second};
}

bool is_active_super_user(const access_user& user) { return user.is_super && user.is_enabled; }

bool has_super_user_besides(const access_list& list, const std::string& name) {
  return std::ranges::any_of(list.users, [&](const auto& one) {
    return one.first != name && is_active_super_user(one.second);
  });
}

/// Works on a copy of the user, so that a refusal or a check changes nothing.
access_answer change_guarded(access_list& made, const access_list& others, const std::string& name,
                             const access_request& request, bool may_exist) {
  const auto before = copy_of(made, name);
  access_list trial;
  if (before) trial.users[name] = *before;
  auto answer =
    static_cast<request_code>(request.code) == request_code::create_user
      ? create(trial, name, request, may_exist || field_of(request, may_exist_field) == "true")
      : change(trial, name, request);
  if (answer.code != 0) return answer;
  const auto after = copy_of(trial, name);
  if (after == before) return {};
  if (before && is_active_super_user(*before) && !(after && is_active_super_user(*after))
      && !has_super_user_besides(made, name) && !has_super_user_besides(others, name))
    return refused("user " + name
                   + " is the last enabled super user, so it cannot be deleted, disabled or "
                     "demoted; create another super user first");
  if (const auto expected = field_of(request, expected_policies_field);
      before && !expected.empty() && expected != sha256_hex(remoting::policies_body(name, *before)))
    return refused("nothing was changed: the policies of user " + name
                     + " have changed in the meantime; repeat the command",
                   response_code::system_busy);
  if (only_checks(request))
    return {0, {}, user_change_text(name, before ? &*before : nullptr, after ? &*after : nullptr)};
  if (after)
    made.users[name] = *after;
  else
    made.users.erase(name);
  return {};
}

/// Nothing found is an answer without a body.
access_answer list(std::string body) {
  return {0, {}, body == "[]" ? std::string{} : std::move(body)};
}

/// Calls `visit` with each entry of `user` that `other` lacks.
template <class Visit>
void for_each_extra_entry(const access_user& user, const access_user& other, Visit visit) {
  for (const auto& entry : user.entries)
    if (std::ranges::find(other.entries, entry) == other.entries.end()) visit(entry);
}

} // namespace

access_request access_request_of(const remoting::command& request) {
  access_request result{request.code, {}, std::string{request.body}};
  for (const auto& [name, value] : request.fields)
    result.fields.emplace(name, value);
  return result;
}

std::string user_named_in(const access_request& request) {
  auto name = field_of(request, "username");
  if (name.empty()) name = field_of(request, "subject");
  return remoting::user_of_subject(name);
}

bool only_checks(const access_request& request) {
  return field_of(request, only_checks_field) == "true";
}

caf::error check_for_normal_user(const access_list& made, const access_request& request) {
  if (!is_change(request)) return {};
  const auto known = made.users.find(user_named_in(request));
  access_user wanted{"-"};
  static_cast<void>(remoting::read_user(request.body, wanted)); // `administer` reports its faults
  if (!wanted.is_super && (known == made.users.end() || !known->second.is_super)) return {};
  return make_error(errc::no_permission,
                    "only a super user may create, change or delete a super user");
}

access_answer administer(access_list& made, const access_list& others,
                         const access_request& request, bool may_exist) {
  const auto code = static_cast<request_code>(request.code);
  if (!is_for_clients(request))
    return refused("request type " + std::to_string(request.code) + " is not supported",
                   response_code::request_code_not_supported);
  if (code == request_code::list_users)
    return list(remoting::users_body(joined(made, others), field_of(request, "filter")));
  if (code == request_code::list_acls)
    return list(remoting::all_policies_body(joined(made, others),
                                            field_of(request, "subjectFilter"),
                                            field_of(request, "resourceFilter")));
  const auto name = user_named_in(request);
  if (name.empty()) return refused("the request names no user", response_code::invalid_parameter);
  if (is_change(request)) {
    if (others.users.contains(name))
      return refused("user " + name + " is defined in plain_acl.yml; change that file");
    return change_guarded(made, others, name, request, may_exist);
  }
  const auto all = joined(made, others);
  const auto user = all.users.find(name);
  if (code == request_code::get_user)
    return {
      0, {}, user == all.users.end() ? std::string{} : remoting::user_body(name, user->second)};
  if (user == all.users.end()) return refused("there is no user " + name);
  return {0, {}, remoting::policies_body(name, user->second)};
}

std::string user_change_text(const std::string& name, const access_user* before,
                             const access_user* after) {
  if (after == nullptr) return "delete user " + name;
  if (before == nullptr)
    return std::string{"create "} + (after->is_enabled ? "" : "disabled ")
           + (after->is_super ? "super user " : "user ") + name;
  std::string parts;
  const auto add = [&](const std::string& part) { parts += (parts.empty() ? "" : ", ") + part; };
  if (before->secret != after->secret) add("new password");
  if (before->is_super != after->is_super) add(after->is_super ? "type Super" : "type Normal");
  if (before->is_enabled != after->is_enabled) add(after->is_enabled ? "enabled" : "disabled");
  for_each_extra_entry(*before, *after,
                       [&](const auto& one) { add("without " + remoting::policy_text(one)); });
  for_each_extra_entry(*after, *before, [&](const auto& one) { add(remoting::policy_text(one)); });
  return "update user " + name + " (" + parts + ")";
}

access_list joined(const access_list& made, const access_list& others) {
  auto result = others;
  result.users.insert(made.users.begin(), made.users.end());
  return result;
}

} // namespace cafmq::gateway
