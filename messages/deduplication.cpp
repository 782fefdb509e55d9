#include "messages/deduplication.hpp"

#include <algorithm>
#include <array>
#include <charconv>

#include "messages/codec/properties.hpp"
#include "messages/message.hpp"

namespace cafmq {

namespace {

struct window_unit {
  std::string_view name;
  std::chrono::seconds length;
};
constexpr std::array<window_unit, 4> window_units{{{"d", std::chrono::days{1}},
                                                   {"h", std::chrono::hours{1}},
                                                   {"m", std::chrono::minutes{1}},
                                                   {"s", std::chrono::seconds{1}}}};

} // namespace

std::optional<std::chrono::seconds> parse_deduplication_window(std::string_view text) {
  std::int64_t number = 0;
  const auto* end = text.data() + text.size();
  const auto read = std::from_chars(text.data(), end, number);
  const auto* unit =
    std::ranges::find(window_units, std::string_view{read.ptr, end}, &window_unit::name);
  if (read.ec != std::errc{} || unit == window_units.end() || number <= 0
      || number > deduplication_window_max / unit->length)
    return std::nullopt;
  return number * unit->length;
}

std::string deduplication_window_text(std::chrono::seconds window) {
  const auto* unit = std::ranges::find_if(
    window_units, [=](const window_unit& one) { return (window % one.length).count() == 0; });
  return std::to_string(window / unit->length) + std::string{unit->name};
}

std::chrono::seconds deduplication_window_of(const topic_config& topic) {
  static const std::string name = deduplication_attribute; // this runs for each send
  const auto text = topic.attributes.find(name);
  if (text == topic.attributes.end()) return {};
  return parse_deduplication_window(text->second).value_or(std::chrono::seconds{});
}

std::string_view deduplication_key_in(std::string_view properties) {
  std::string_view key, id;
  for_each_property(properties, [&](std::string_view name, std::string_view value) {
    if (name == property::deduplication_key) key = value;
    if (name == property::unique_key) id = value;
  });
  return key.empty() ? id : key;
}

} // namespace cafmq
