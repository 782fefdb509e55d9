#include "messages/delay.hpp"

#include <algorithm>
#include <cassert>
#include <charconv>

namespace cafmq {

namespace {

/// nullopt: it is no time such as 10s.
std::optional<std::chrono::milliseconds> read_delay(std::string_view text) {
  std::int64_t value = 0;
  const auto [end, problem] = std::from_chars(text.data(), text.data() + text.size(), value);
  constexpr std::int64_t days_max = 365;
  if (problem != std::errc{} || value <= 0 || end + 1 != text.data() + text.size())
    return std::nullopt;
  std::int64_t seconds = 0;
  switch (*end) {
    case 's': seconds = 1; break;
    case 'm': seconds = 60; break;
    case 'h': seconds = 3'600; break;
    case 'd': seconds = 86'400; break;
    default: return std::nullopt;
  }
  if (value > days_max * 86'400 / seconds) return std::nullopt;
  return std::chrono::seconds{value * seconds};
}

} // namespace

std::optional<delay_levels> delay_levels::parse(std::string_view text) {
  std::vector<std::chrono::milliseconds> delays;
  while (!text.empty()) {
    const auto end = std::min(text.find(' '), text.size());
    const auto delay = read_delay(text.substr(0, end));
    if (!delay || delays.size() == count_max) return std::nullopt;
    delays.push_back(*delay);
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  if (delays.empty()) return std::nullopt;
  return delay_levels{std::move(delays)};
}

std::int32_t delay_levels::capped(std::int64_t level) const {
  assert(level > 0);
  return static_cast<std::int32_t>(std::min<std::int64_t>(level, count()));
}

std::chrono::milliseconds delay_levels::delay(std::int64_t level) const {
  return delays_[static_cast<std::size_t>(capped(level) - 1)];
}

} // namespace cafmq
