#include "messages/codec/timer_mark.hpp"

#include <charconv>

#include "messages/codec/properties.hpp"

namespace cafmq {

namespace {

constexpr std::string_view earlier_ranges_property = "DELIVERED_EARLIER";
constexpr std::string_view in_doubt_property = "IN_DOUBT_UNTIL";

/// Empty unless the text consists of non-negative numbers, separated by single spaces.
std::vector<std::int64_t> read_mark_numbers(std::string_view text) {
  std::vector<std::int64_t> numbers;
  const auto* end = text.data() + text.size();
  for (const auto* at = text.data(); at != end;) {
    if (!numbers.empty() && *at++ != ' ') return {};
    const auto [rest, problem] = std::from_chars(at, end, numbers.emplace_back());
    if (problem != std::errc{} || numbers.back() < 0) return {};
    at = rest;
  }
  return numbers;
}

std::string range_text(const timer_range& range) {
  return std::to_string(range.until) + " " + std::to_string(range.seen.value);
}

} // namespace

std::string to_text(const timer_mark& mark) {
  return range_text({mark.until, mark.seen}) + " " + std::to_string(mark.first.value);
}

std::string to_properties(const timer_mark& mark) {
  std::string block;
  std::string ranges;
  for (const auto& one : mark.earlier)
    ranges += (ranges.empty() ? "" : " ") + range_text(one);
  if (!ranges.empty()) append_property(block, earlier_ranges_property, ranges);
  if (mark.in_doubt_until > 0)
    append_property(block, in_doubt_property, std::to_string(mark.in_doubt_until));
  return block;
}

std::optional<timer_mark> read_timer_mark(std::string_view text, std::string_view properties) {
  const auto body = read_mark_numbers(text);
  if (body.size() != 3) return std::nullopt;
  timer_mark mark{body[0], {body[1]}, {body[2]}};
  const auto ranges = read_mark_numbers(find_property(properties, earlier_ranges_property));
  for (std::size_t at = 0; ranges.size() % 2 == 0 && at < ranges.size(); at += 2)
    mark.earlier.push_back({ranges[at], {ranges[at + 1]}});
  const auto doubt = read_mark_numbers(find_property(properties, in_doubt_property));
  if (doubt.size() == 1) mark.in_doubt_until = doubt[0];
  return mark;
}

} // namespace cafmq
