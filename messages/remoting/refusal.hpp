#pragma once

#include <string>

#include "messages/remoting/native_request.hpp"

namespace cafmq::remoting {

/// An error response with RocketMQ's nearest code.
inline answer refusal_response(const caf::error& why) {
  answer result{code_of(cafmq::code_of(why)), sentence(why)};
  if (const auto reason = reason_of(why); reason != error_reason::none)
    result.fields.emplace_back(reason_field, std::to_string(static_cast<int>(reason)));
  return result;
}

} // namespace cafmq::remoting
