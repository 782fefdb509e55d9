#include "runtime/admin/changes/backoff_text.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

namespace cafmq {

namespace {

/// The largest first.
constexpr std::pair<std::string_view, std::int64_t> backoff_units[] = {
  {"h", 3'600'000}, {"m", 60'000}, {"s", 1'000}, {"ms", 1}};
constexpr std::int64_t backoff_ms_max = std::int64_t{24} * 3'600'000;
constexpr std::int64_t backoff_multiplier_max = 1'000;
constexpr std::size_t backoff_list_max = 100;
/// RocketMQ's list is laid out like the delay levels, so the first retry uses the third entry.
constexpr std::size_t unused_backoff_entries = 2;

/// A number from 1 to `max`, which `unit` follows.
std::optional<std::int64_t> number_before(std::string_view unit, std::string_view text,
                                          std::int64_t max) {
  std::int64_t value = 0;
  const auto* const end = text.data() + text.size();
  const auto [rest, problem] = std::from_chars(text.data(), end, value);
  if (problem != std::errc{} || std::string_view{rest, end} != unit || value < 1 || value > max)
    return std::nullopt;
  return value;
}

std::optional<std::int64_t> backoff_delay_in(std::string_view text) {
  for (const auto& [unit, ms] : backoff_units)
    if (const auto value = number_before(unit, text, backoff_ms_max / ms)) return *value * ms;
  return std::nullopt;
}

std::string backoff_delay_text(std::int64_t delay_ms) {
  const auto* unit = std::ranges::find_if(
    backoff_units, [&](const auto& one) { return delay_ms % one.second == 0; });
  return std::to_string(delay_ms / unit->second).append(unit->first);
}

std::optional<retry_policy> backoff_range_in(std::string_view first, std::string_view rest) {
  const auto times = rest.find('x');
  const auto initial = backoff_delay_in(first), max = backoff_delay_in(rest.substr(0, times));
  const auto multiplier = times == std::string_view::npos
                            ? 2
                            : number_before("", rest.substr(times + 1), backoff_multiplier_max);
  if (!initial || !max || !multiplier || *initial > *max) return std::nullopt;
  return retry_policy{true, exponential_delays{*initial, *max, *initial == *max ? 1 : *multiplier}};
}

} // namespace

std::optional<retry_policy> parse_backoff(std::string_view text) {
  if (text == "default") return retry_policy{};
  if (const auto dots = text.find(".."); dots != std::string_view::npos)
    return backoff_range_in(text.substr(0, dots), text.substr(dots + 2));
  if (text.find(',') == std::string_view::npos) return backoff_range_in(text, text);
  std::vector<std::int64_t> delays;
  for (std::size_t begin = 0; begin <= text.size();) {
    const auto end = std::min(text.find(',', begin), text.size());
    const auto delay = backoff_delay_in(text.substr(begin, end - begin));
    if (!delay || delays.size() == backoff_list_max) return std::nullopt;
    delays.push_back(*delay);
    begin = end + 1;
  }
  const auto first = delays.front();
  delays.insert(delays.begin(), unused_backoff_entries, first);
  return retry_policy{.customized_ms = std::move(delays)};
}

std::string backoff_text(const retry_policy& policy) {
  if (policy.is_exponential && policy.exponential) {
    const auto& [initial, max, multiplier] = *policy.exponential;
    if (initial >= max) return backoff_delay_text(max);
    return backoff_delay_text(initial) + ".." + backoff_delay_text(max)
           + (multiplier == 2 ? "" : "x" + std::to_string(multiplier));
  }
  const auto& delays = policy.customized_ms;
  if (policy.is_exponential || delays.empty()) return "default";
  std::string text;
  for (auto i = std::min(unused_backoff_entries, delays.size() - 1); i < delays.size(); ++i)
    text.append(text.empty() ? "" : ",").append(backoff_delay_text(delays[i]));
  return text;
}

} // namespace cafmq
