#include "messages/filter/filter_value.hpp"

#include <algorithm>
#include <cassert>
#include <charconv>
#include <cmath>
#include <string>

namespace cafmq {

namespace {

using value_type = filter_value::type;

template <class Number>
std::optional<Number> read_number(std::string_view text) {
  if (text.starts_with('+')) {
    text.remove_prefix(1);
    if (text.starts_with('-')) return std::nullopt;
  }
  Number value{};
  const auto* const end = text.data() + text.size();
  const auto [stop, problem] = std::from_chars(text.data(), end, value);
  if (problem != std::errc{} || stop != end) return std::nullopt;
  return value;
}

/// Blanks around a number and the letter of its type behind it do not matter (Java:
/// Double.valueOf).
std::optional<double> read_real(std::string_view text) {
  const auto is_blank = [](char c) { return static_cast<unsigned char>(c) <= ' '; };
  while (!text.empty() && is_blank(text.front()))
    text.remove_prefix(1);
  while (!text.empty() && is_blank(text.back()))
    text.remove_suffix(1);
  const auto digits = text.substr(text.starts_with('-') || text.starts_with('+') ? 1 : 0);
  if (digits.empty()) return std::nullopt;
  const bool is_named = digits == "NaN" || digits == "Infinity";
  if (!is_named && std::string_view{".0123456789"}.find(digits.front()) == std::string_view::npos)
    return std::nullopt; // from_chars knows more names
  if (!is_named && std::string_view{"dDfF"}.find(text.back()) != std::string_view::npos)
    text.remove_suffix(1);
  return read_number<double>(text);
}

/// As Java's Boolean.valueOf.
bool read_truth(std::string_view text) {
  constexpr std::string_view yes = "true";
  return std::ranges::equal(text, yes, [](char a, char b) { return (a | 0x20) == b; });
}

/// `text` as a value of type `wanted`.
std::optional<filter_value> read_as(value_type wanted, std::string_view text) {
  filter_value value{.is = wanted};
  const auto take = [&](const auto& number, auto& place) -> std::optional<filter_value> {
    if (!number) return std::nullopt;
    place = *number;
    return value;
  };
  switch (wanted) {
    case value_type::truth: return filter_value::of(read_truth(text));
    case value_type::integer: return take(read_number<std::int32_t>(text), value.integer);
    case value_type::long_integer: return take(read_number<std::int64_t>(text), value.integer);
    case value_type::real: return take(read_real(text), value.real);
    default: return std::nullopt;
  }
}

template <class T>
int order(const T& left, const T& right) {
  return left < right ? -1 : right < left ? 1 : 0;
}

/// All doubles have an order: -0 before 0, and what is no number behind all others (Java:
/// Double.compareTo).
int order_reals(double left, double right) {
  if (left < right) return -1;
  if (right < left) return 1;
  if (left == right) return order(std::signbit(right), std::signbit(left));
  return order(std::isnan(left), std::isnan(right));
}

} // namespace

std::optional<int> compare(const filter_value& left, const filter_value& right) {
  assert(left.is != value_type::unknown && right.is != value_type::unknown);
  if (left.is == value_type::text && right.is == value_type::text)
    return order(left.text, right.text);
  if (left.is == value_type::text) {
    const auto read = read_as(right.is, left.text);
    return read ? compare(*read, right) : std::nullopt;
  }
  if (right.is == value_type::text) {
    const auto read = read_as(left.is, right.text);
    return read ? compare(left, *read) : std::nullopt;
  }
  if (left.is == value_type::truth && right.is == value_type::truth)
    return order(left.truth, right.truth);
  if (!left.is_number() || !right.is_number()) return -1;
  if (left.is != value_type::real && right.is != value_type::real)
    return order(left.integer, right.integer);
  const auto real = [](const filter_value& value) {
    return value.is == value_type::real ? value.real : static_cast<double>(value.integer);
  };
  return order_reals(real(left), real(right));
}

std::optional<int> compare_numbers(const filter_value& left, const filter_value& right) {
  if (left.is != value_type::text || right.is != value_type::text) return compare(left, right);
  const auto first = read_real(left.text);
  const auto second = read_real(right.text);
  if (!first || !second) return std::nullopt;
  return order_reals(*first, *second);
}

} // namespace cafmq
