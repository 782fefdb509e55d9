#include "actors/security/internal_requests.hpp"

#include "messages/remoting/signature.hpp"

namespace cafmq::gateway {

namespace {

using remoting::request_code;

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

credentials credentials_of(const remoting::command& request, const ip_address& from) {
  const auto* user = request.find(remoting::access_key_field);
  return {user == nullptr ? std::string_view{} : *user, from, [&request](std::string_view secret) {
            return remoting::is_signed_with(request, secret);
          }};
}

} // namespace cafmq::gateway
