#pragma once

#include <string>

#include "messages/released_reasons.hpp"
#include "messages/remoting/native_request.hpp"

namespace cafmq::remoting {

/// An error response with RocketMQ's nearest code. It states even the reason `none` where a client
/// would otherwise look for one in the sentence.
inline answer refusal_response(const caf::error& why) {
  const auto code = cafmq::code_of(why);
  answer result{code_of(code), sentence(why)};
  if (const auto reason = reason_of(why);
      reason != error_reason::none || has_released_reasons(code))
    result.fields.emplace_back(reason_field, std::to_string(static_cast<int>(reason)));
  return result;
}

} // namespace cafmq::remoting
