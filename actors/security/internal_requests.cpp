#include "actors/security/internal_requests.hpp"

#include <charconv>

#include "messages/remoting/signature.hpp"
#include "messages/signature_check.hpp"

namespace cafmq::gateway {

namespace {

using remoting::request_code;

static_assert(internal_code{check_signature_code} == internal_code::check_signature);

/// Before the names of the client's own fields in a `signature_check`.
constexpr std::string_view signed_prefix = "signed.";

} // namespace

bool is_for_clients(const access_request& request) {
  const auto code = static_cast<request_code>(request.code);
  return code >= request_code::create_user && code <= request_code::list_acls;
}

bool is_change(const access_request& request) {
  const auto code = static_cast<request_code>(request.code);
  return (code >= request_code::create_user && code <= request_code::delete_user)
         || (code >= request_code::create_acl && code <= request_code::delete_acl);
}

std::string field_of(const access_request& request, std::string_view name) {
  const auto found = request.fields.find(name);
  return found == request.fields.end() ? std::string{} : found->second;
}

std::string replica_name(const std::string& broker, std::int64_t member) {
  return broker + "#" + std::to_string(member);
}

void set_caller(access_request& request, const access_caller& caller) {
  request.fields["caller"] = caller.origin.user;
  request.fields["callerHost"] = caller.origin.host;
  request.fields["callerPort"] = std::to_string(caller.origin.port);
  request.fields["callerIsSuper"] = caller.is_super ? "true" : "false";
}

access_caller caller_of(const access_request& request) {
  access_caller result{{field_of(request, "caller"), field_of(request, "callerHost")},
                       field_of(request, "callerIsSuper") == "true"};
  const auto port = field_of(request, "callerPort");
  std::from_chars(port.data(), port.data() + port.size(), result.origin.port);
  return result;
}

access_request signature_check(const remoting::command& request, const audit::origin& from,
                               const topic_name& topic) {
  access_request result{static_cast<std::int32_t>(internal_code::check_signature),
                        {{"topic", topic.value}},
                        std::string{request.body}};
  set_caller(result, {from});
  for (const auto& [name, value] : request.fields)
    result.fields.emplace(std::string{signed_prefix}.append(name), value);
  return result;
}

remoting::command checked_request(const access_request& check) {
  remoting::command result;
  result.body = check.body;
  for (const auto& [name, value] : check.fields)
    if (name.starts_with(signed_prefix))
      result.fields.emplace_back(std::string_view{name}.substr(signed_prefix.size()), value);
  return result;
}

credentials credentials_of(const remoting::command& request, const ip_address& from) {
  const auto* user = request.find(remoting::access_key_field);
  return {user == nullptr ? std::string_view{} : *user, from, [&request](std::string_view secret) {
            return remoting::is_signed_with(request, secret);
          }};
}

} // namespace cafmq::gateway
