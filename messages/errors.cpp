#include "messages/errors.hpp"

#include <algorithm>
#include <caf/exit_reason.hpp>
#include <caf/message.hpp>
#include <caf/sec.hpp>
#include <cassert>
#include <string_view>

namespace cafmq {

namespace {

/// Released peers and RocketMQ's protocol carry only a code and one string. So a reason travels as
/// a tag before the context. Tags are part of the wire format, and never change.
struct reason_encoding {
  error_reason reason;
  errc code;
  std::string_view tag;
};

constexpr reason_encoding reason_encodings[] = {
  {error_reason::rate_quota, errc::system_busy, "rate quota exceeded: "},
  {error_reason::lite_subscription_quota, errc::system_busy, "subscription quota exceeded: "},
  {error_reason::lite_topic_quota, errc::system_busy, "lite topic quota exceeded: "},
  {error_reason::layout_change, errc::service_not_available, "the queue layout is changing: "},
  {error_reason::tier_unreadable, errc::service_not_available, "tiered storage cannot be read: "},
  {error_reason::wrong_message_type, errc::message_illegal, "wrong message type: "},
  {error_reason::delay_too_long, errc::message_illegal, "delay too long: "},
  {error_reason::body_too_large, errc::message_illegal, "message too large: "},
  {error_reason::properties_too_large, errc::message_illegal, "properties too large: "},
};

/// Brokers up to release 1.3 send these reasons without a tag, and with these words.
constexpr reason_encoding untagged_reasons[] = {
  {error_reason::lite_subscription_quota, errc::system_busy, " lite subscriptions"},
  {error_reason::lite_topic_quota, errc::system_busy, " lite topics of "},
  {error_reason::tier_unreadable, errc::service_not_available, " tiered storage"},
  {error_reason::wrong_message_type, errc::message_illegal, " takes messages of type "},
  {error_reason::delay_too_long, errc::message_illegal, "(timerMaxDelaySec)"},
  {error_reason::body_too_large, errc::message_illegal, "(maxMessageSize"},
  {error_reason::body_too_large, errc::message_illegal, " has a body of "},
  {error_reason::properties_too_large, errc::message_illegal, "the properties of a message "},
  {error_reason::properties_too_large, errc::message_illegal, " bytes of properties "},
};

} // namespace

const char* describe(errc code) {
  switch (code) {
    case errc::none: return "no error";
    case errc::system_error: return "an internal error occurred in the broker; see its log";
    case errc::system_busy:
      return "the broker has reached one of its limits; nothing was stored, try again later";
    case errc::message_illegal: return "the message violates a size or format limit";
    case errc::service_not_available:
      return "the broker is not accepting messages: it is stopping, or its disk is full or failing";
    case errc::no_permission: return "the topic, group or broker does not permit this";
    case errc::topic_not_exist: return "the topic does not exist and is not created automatically";
    case errc::topic_exist_already: return "the topic already exists";
    case errc::invalid_parameter: return "a value is malformed or out of range";
    case errc::subscription_not_exist: return "the group has no such subscription";
    case errc::group_not_exist: return "the group does not exist";
    case errc::broker_not_exist: return "the broker is not in the route or cannot be reached";
    case errc::no_name_server: return "no name server responds";
    case errc::request_timeout: return "the broker did not respond in time";
    case errc::message_not_found: return "there is no such message";
    case errc::store_corrupt: return "a file on disk is corrupt";
    case errc::io_error: return "the operating system refused a file or socket operation";
    case errc::store_locked: return "another broker uses this store directory";
    case errc::end_of_segment: return "the record does not fit into the rest of the segment";
    case errc::config_invalid: return "the configuration is invalid";
    case errc::client_closed: return "the client or node was closed";
    case errc::not_lock_owner: return "the queue lock belongs to another consumer";
    case errc::compression_failed: return "a body could not be compressed or decompressed";
    case errc::already_member: return "another client holds this client id in the group";
    case errc::outcome_unknown:
      return "the broker did not respond; the message may or may not be stored";
    case errc::broker_name_taken: return "another running broker has the same name and id";
    case errc::not_supported: return "this broker does not support the feature";
    case errc::message_damaged: return "the message is corrupt on the broker's disk";
    case errc::is_slave:
      return "this operation needs the master, and this replica is not the master";
    case errc::subscription_parse_failed: return "the filter expression cannot be parsed";
  }
  return "an unknown error code";
}

caf::error make_error(errc code, std::string context) {
  return {static_cast<std::uint8_t>(code), error_category, caf::make_message(std::move(context))};
}

caf::error make_error(error_reason reason, const std::string& context) {
  const auto* found = std::ranges::find(reason_encodings, reason, &reason_encoding::reason);
  assert(found != std::end(reason_encodings));
  return make_error(found->code, std::string{found->tag} + context);
}

error_reason reason_of(const caf::error& x) {
  if (!x) return error_reason::none;
  const auto code = code_of(x);
  const auto text = sentence(x);
  for (const auto& one : reason_encodings)
    if (one.code == code && text.starts_with(one.tag)) return one.reason;
  for (const auto& one : untagged_reasons)
    if (one.code == code && text.find(one.tag) != std::string::npos) return one.reason;
  return error_reason::none;
}

caf::error make_quota_error(const std::string& context) {
  return make_error(error_reason::rate_quota, context);
}

bool is_quota_error(const caf::error& x) { return reason_of(x) == error_reason::rate_quota; }

caf::error make_layout_error(const std::string& context) {
  return make_error(error_reason::layout_change, context);
}

bool is_layout_error(const caf::error& x) { return reason_of(x) == error_reason::layout_change; }

caf::error outdated_server_error() {
  return make_error(errc::not_supported,
                    "the server's release does not support this operation; upgrade the server");
}

errc code_of(const caf::error& x) {
  if (!x) return errc::none;
  if (x.category() == error_category) return static_cast<errc>(x.code());
  if (x == caf::sec::request_timeout) return errc::request_timeout;
  if (x == caf::sec::request_receiver_down) return errc::client_closed;
  return errc::system_error;
}

std::string sentence(const caf::error& x) {
  auto code = code_of(x);
  if (x && x.category() == error_category && x.context().match_elements<std::string>())
    return x.context().get_as<std::string>(0);
  return describe(code);
}

} // namespace cafmq
