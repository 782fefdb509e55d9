#include "messages/remoting/native_request.hpp"

#include <algorithm>
#include <vector>

#include "messages/remoting/refusal.hpp"
#include "messages/remoting/request_fields.hpp"
#include "messages/requests/request_rows.hpp"
#include "messages/wire/message_registry.hpp"
#include "messages/wire/protocol_version.hpp"
#include "messages/wire/wire_codec.hpp"

namespace cafmq::remoting {

command_fields native_fields(std::string_view type) {
  return {{native_type_field, std::string{type}},
          {native_version_field, std::to_string(protocol_version)}};
}

caf::error check_native_version(const command& request) {
  const auto version = request_fields{request}.number_or(native_version_field, 1);
  const auto refusal =
    version_refusal(static_cast<int>(std::clamp<std::int64_t>(version, 1, INT32_MAX)));
  // Not not_supported, after which a client would try RocketMQ's requests.
  return refusal.empty() ? caf::error{} : make_error(errc::no_permission, refusal);
}

std::string encode_native(const detail::message_functions& with, const void* message) {
  std::vector<char> bytes;
  wire::writer to{bytes};
  with.write(to, message);
  return {bytes.data(), bytes.size()}; // from iterators, it would be copied byte by byte
}

caf::error decode_native(const detail::message_functions& with, std::string_view body,
                         std::size_t list_bytes_max, void* message) {
  wire::reader from{body, list_bytes_max};
  if (with.read(from, message) && from.bytes_left() == 0) return {};
  return make_error(errc::invalid_parameter, "the native message is malformed or too large");
}

caf::error nodes_only_error() {
  return make_error(errc::not_supported,
                    "this operation needs the native protocol (client.protocol=CAFMQ), with an "
                    "operator's certificate or from a trusted address");
}

answer unserved_native(std::string_view type) {
  if (wire::find_struct(type) == nullptr) return native_failure(unknown_request_error(type));
  if (find_request_row(type) == nullptr) return native_failure(nodes_only_error());
  return native_failure(make_error(
    errc::not_supported, "this operation is for another kind of server; check the address"));
}

answer native_failure(const caf::error& why) {
  auto result = refusal_response(why);
  result.fields.emplace_back("errc", std::to_string(static_cast<int>(cafmq::code_of(why))));
  result.fields.emplace_back(native_version_field, std::to_string(protocol_version));
  return result;
}

caf::error error_of_response(errc code, const command& response) {
  const auto reason = request_fields{response}.number_or(reason_field, 0);
  return make_error(code,
                    reason > 0 && reason <= UINT8_MAX ? static_cast<error_reason>(reason)
                                                      : error_reason::none,
                    std::string{response.remark});
}

caf::error error_in_native(const command& response) {
  const auto code = static_cast<response_code>(response.code);
  if (code == response_code::success) return {};
  const auto exact = request_fields{response}.number_or("errc", 0);
  // A server of 1.x knows none of our requests by their names.
  if (exact == static_cast<int>(errc::not_supported)
      && response.find(native_version_field) == nullptr)
    return make_error(errc::no_permission, version_refusal(1));
  if (exact > 0 && exact <= UINT8_MAX) return error_of_response(static_cast<errc>(exact), response);
  if (code != response_code::request_code_not_supported)
    return error_of_response(errc_of(code), response);
  return make_error(errc::not_supported,
                    "the server does not support this operation over the remoting protocol; it "
                    "needs a current CafMQ server, or the native protocol (client.protocol=CAFMQ)");
}

} // namespace cafmq::remoting
