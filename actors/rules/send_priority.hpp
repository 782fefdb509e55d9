#pragma once

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <string_view>

namespace cafmq {

inline constexpr std::int32_t no_priority = -1;

/// `text` is the value of `property::priority`. The messages of a batch all have the same result,
/// because it chooses their queue.
inline std::int32_t priority_of(std::string_view text) {
  if (text.empty()) return no_priority;
  std::int32_t priority = 0;
  const auto [end, problem] = std::from_chars(text.data(), text.data() + text.size(), priority);
  return problem == std::errc::result_out_of_range ? INT32_MAX : std::max(priority, 0);
}

} // namespace cafmq
