#include "messages/codec/timer_mark.hpp"

#include <charconv>

namespace cafmq {

std::string to_text(const timer_mark& mark) {
  return std::to_string(mark.until) + " " + std::to_string(mark.seen.value) + " "
         + std::to_string(mark.first.value);
}

std::optional<timer_mark> read_timer_mark(std::string_view text) {
  timer_mark mark;
  const auto* at = text.data();
  const auto* end = text.data() + text.size();
  for (auto* field : {&mark.until, &mark.seen.value, &mark.first.value}) {
    if (field != &mark.until && (at == end || *at++ != ' ')) return std::nullopt;
    const auto [rest, problem] = std::from_chars(at, end, *field);
    if (problem != std::errc{} || *field < 0) return std::nullopt;
    at = rest;
  }
  return at == end ? std::optional{mark} : std::nullopt;
}

} // namespace cafmq
