#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "messages/group_settings.hpp"

// The backoff of a group's retries, as people type and read it.

namespace cafmq {

inline constexpr const char* backoff_forms =
  "backoff is a delay such as 30s, a range such as 1s..5m or 1s..5mx3, a list such as 10s,1m,1h, "
  "or default; each delay is from 1ms to 24h";

/// `30s`: constant. `1s..5m`: doubled up to the limit, or multiplied by 3 with `1s..5mx3`.
/// `10s,1m,1h`: one for each retry, and the last one for the rest. `default`: no policy.
std::optional<retry_policy> parse_backoff(std::string_view text);

/// In the same form.
std::string backoff_text(const retry_policy& policy);

} // namespace cafmq
