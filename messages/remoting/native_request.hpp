#pragma once

#include <caf/expected.hpp>
#include <string>
#include <string_view>

#include "messages/errors.hpp"
#include "messages/message_carrier.hpp"
#include "messages/remoting/command.hpp"

// `request_code::native_request` carries a message of the native protocol in a remoting frame. So a
// client with a user and no node certificate can do what RocketMQ's protocol has no request for.
// The field "type" names the message, and the bodies of request and response are encoded as
// wire_codec.hpp says. An error response has the exact `errc` in the field "errc".

namespace cafmq::remoting {

/// In a send: as `send_batch::repeated`. Other brokers ignore it.
inline constexpr std::string_view repeated_field = "repeated";
/// Likewise `send_batch::layout`.
inline constexpr std::string_view layout_field = "layout";
/// In the response to a send: the body is its `send_receipt`, which lists the messages.
inline constexpr std::string_view receipt_field = "receipt";
/// In a heartbeat: its producer groups that cannot answer transaction checks, each between commas.
inline constexpr std::string_view without_checker_field = "groupsWithoutChecker";

/// In an error response: the number of its `error_reason`, if it has one.
inline constexpr std::string_view reason_field = "errorReason";

inline constexpr std::string_view native_type_field = "type";
/// The `protocol_version` of the sender.
inline constexpr std::string_view native_version_field = "protocol";
/// The broker passes the request on to its controller at this address.
inline constexpr std::string_view native_controller_field = "controller";

/// In the response to `get_cluster_info`: pairs of a node and a client address, all separated by
/// blanks.
inline constexpr std::string_view client_addresses_field = "clientAddresses";

/// The memory that the lists of a decoded request may take.
inline constexpr std::size_t native_list_bytes_max = std::size_t{16} * 1024 * 1024;

/// The fields of a request of this type.
command_fields native_fields(std::string_view type);
/// Error: no_permission, if the sender has another protocol version.
caf::error check_native_version(const command& request);

std::string encode_native(const detail::message_functions& with, const void* message);
caf::error decode_native(const detail::message_functions& with, std::string_view body,
                         std::size_t list_bytes_max, void* message);

template <class Message>
constexpr std::string_view native_type = wire_name(std::type_identity<Message>{});

template <class Message>
std::string encode_native(const Message& message) {
  return encode_native(detail::carried<Message>::get(), &message);
}

/// Allocates nothing for a length that the body cannot hold. Error: invalid_parameter.
template <class Message>
caf::expected<Message> decode_native(std::string_view body,
                                     std::size_t list_bytes_max = native_list_bytes_max) {
  Message result{};
  if (auto problem = decode_native(detail::carried<Message>::get(), body, list_bytes_max, &result))
    return problem;
  return result;
}

/// not_supported, for a request that only nodes and operators may send.
caf::error nodes_only_error();
/// not_supported, for a request of this type that a server does not serve.
answer unserved_native(std::string_view type);

answer native_failure(const caf::error& why);
/// With the sentence and the reason of `response`.
caf::error error_of_response(errc code, const command& response);
/// Also for the response of a server that does not know the request: not_supported.
caf::error error_in_native(const command& response);

template <class Reply>
caf::expected<Reply> native_reply_in(const command& response) {
  if (auto problem = error_in_native(response)) return problem;
  return decode_native<Reply>(response.body, SIZE_MAX);
}

} // namespace cafmq::remoting
