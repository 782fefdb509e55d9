#include "actors/security/access_admin.hpp"

#include <utility>

#include "messages/errors.hpp"
#include "messages/remoting/access_bodies.hpp"

namespace cafmq::gateway {

namespace {

using remoting::request_code;
using remoting::response_code;

access_answer refused(const std::string& why, response_code code = response_code::no_permission) {
  return {static_cast<std::int32_t>(code), why, {}};
}

std::string field(const access_request& request, std::string_view name) {
  const auto found = request.fields.find(name);
  return found == request.fields.end() ? std::string{} : found->second;
}

/// "User:anna" is anna.
std::string name_in(const access_request& request) {
  constexpr std::string_view kind = "User:";
  auto name = field(request, "username");
  if (name.empty()) name = field(request, "subject");
  return name.starts_with(kind) ? name.substr(kind.size()) : name;
}

access_answer change_user(access_list& made, const std::string& name,
                          const access_request& request) {
  auto changed = made.users[name];
  if (const auto problem = remoting::read_user(request.body, changed)) {
    if (made.users[name].secret.empty()) made.users.erase(name);
    return refused(sentence(problem), response_code::invalid_parameter);
  }
  made.users[name] = std::move(changed);
  return {};
}

access_answer delete_policies(access_user& user, const access_request& request) {
  const auto resource = field(request, "resource");
  const auto type = field(request, "policyType");
  std::erase_if(user.entries, [&](const access_entry& entry) {
    return (resource.empty() || entry.resource == resource)
           && (type.empty() || entry.is_default == (type == "Default"));
  });
  return {};
}

access_answer change(access_list& made, const access_list& others, const std::string& name,
                     const access_request& request) {
  const auto code = static_cast<request_code>(request.code);
  const auto known = made.users.find(name);
  if (others.users.contains(name))
    return refused("user " + name + " stands in plain_acl.yml; change that file");
  if (code == request_code::create_user) {
    if (known != made.users.end()) return refused("user " + name + " exists already");
    return change_user(made, name, request);
  }
  if (code == request_code::delete_user) {
    made.users.erase(name);
    return {};
  }
  if (known == made.users.end()) return refused("there is no user " + name);
  if (code == request_code::update_user) return change_user(made, name, request);
  if (code == request_code::delete_acl) return delete_policies(known->second, request);
  auto changed = known->second;
  if (const auto problem = remoting::read_policies(request.body, changed))
    return refused(sentence(problem), response_code::invalid_parameter);
  known->second = std::move(changed);
  return {};
}

/// Nothing found is an answer without a body.
access_answer list(std::string body) {
  return {0, {}, body == "[]" ? std::string{} : std::move(body)};
}

} // namespace

access_request access_request_of(const remoting::command& request) {
  access_request result{request.code, {}, std::string{request.body}};
  for (const auto& [name, value] : request.fields)
    result.fields.emplace(name, value);
  return result;
}

access_answer administer(access_list& made, const access_list& others,
                         const access_request& request) {
  const auto name = name_in(request);
  switch (static_cast<request_code>(request.code)) {
    case request_code::list_users:
      return list(remoting::users_body(joined(made, others), field(request, "filter")));
    case request_code::list_acls:
      return list(remoting::all_policies_body(joined(made, others), field(request, "subjectFilter"),
                                              field(request, "resourceFilter")));
    default: break;
  }
  if (name.empty()) return refused("the request names no user", response_code::invalid_parameter);
  const auto code = static_cast<request_code>(request.code);
  if (code != request_code::get_user && code != request_code::get_acl)
    return change(made, others, name, request);
  const auto all = joined(made, others);
  const auto user = all.users.find(name);
  if (code == request_code::get_user)
    return {
      0, {}, user == all.users.end() ? std::string{} : remoting::user_body(name, user->second)};
  if (user == all.users.end()) return refused("there is no user " + name);
  return {0, {}, remoting::policies_body(name, user->second)};
}

access_list joined(const access_list& made, const access_list& others) {
  auto result = others;
  result.users.insert(made.users.begin(), made.users.end());
  return result;
}

} // namespace cafmq::gateway
