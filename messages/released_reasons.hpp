#pragma once

#include <string_view>

#include "messages/errors.hpp"

// Peers up to release 1.3 send no reason, and recognize ours by these words. So the sentences keep
// them. This is the only place that derives a reason from text. It is not for errors of later
// releases, which state their reason even if it is `none`.

namespace cafmq {

inline constexpr std::string_view released_quota_start = "rate quota exceeded: ";
inline constexpr std::string_view released_layout_start = "the queue layout is changing: ";

constexpr bool has_released_reasons(errc code) {
  return code == errc::system_busy || code == errc::service_not_available
         || code == errc::message_illegal;
}

inline error_reason reason_of_released(errc code, std::string_view text) {
  using enum error_reason;
  const auto has = [&](std::string_view words) {
    return text.find(words) != std::string_view::npos;
  };
  if (code == errc::system_busy) {
    if (text.starts_with(released_quota_start)) return rate_quota;
    if (has(" lite subscriptions")) return lite_subscription_quota;
    if (has(" lite topics of ")) return lite_topic_quota;
  } else if (code == errc::service_not_available) {
    if (text.starts_with(released_layout_start)) return layout_change;
    if (has("tiered storage")) return tier_unreadable;
  } else if (code == errc::message_illegal) {
    if (has(" takes messages of type ")) return wrong_message_type;
    if (has("(timerMaxDelaySec)")) return delay_too_long;
    if (has("(maxMessageSize") || has(" has a body of ")) return body_too_large;
    if (has("the properties of a message ") || has(" bytes of properties "))
      return properties_too_large;
  }
  return none;
}

} // namespace cafmq
