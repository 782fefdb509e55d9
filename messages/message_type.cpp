#include "messages/message_type.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "messages/codec/properties.hpp"
#include "messages/lite.hpp"
#include "messages/message.hpp"

namespace cafmq {

namespace {

constexpr std::array<std::pair<std::string_view, message_type>, 8> names{{
  {"MIXED", message_type::any},
  {"NORMAL", message_type::normal},
  {"FIFO", message_type::fifo},
  {"DELAY", message_type::delay},
  {"TRANSACTION", message_type::transaction},
  {"PRIORITY", message_type::priority},
  {"LITE", message_type::lite},
  {"UNSPECIFIED", message_type::any},
}};

constexpr char capital(char letter) {
  return letter >= 'a' && letter <= 'z' ? static_cast<char>(letter - 'a' + 'A') : letter;
}

} // namespace

std::optional<message_type> parse_message_type(std::string_view text) {
  const auto* found = std::ranges::find_if(names, [&](const auto& known) {
    return std::ranges::equal(known.first, text, {}, {}, capital);
  });
  if (found == names.end()) return std::nullopt;
  return found->second;
}

std::string_view name_of(message_type type) {
  return std::ranges::find(names, type, &std::pair<std::string_view, message_type>::second)->first;
}

message_type type_of(const topic_config& topic) {
  const auto set = topic.attributes.find(message_type_attribute);
  if (set == topic.attributes.end()) return message_type::any;
  return parse_message_type(set->second).value_or(message_type::any);
}

message_type type_of(std::string_view properties, bool half) {
  if (half) return message_type::transaction;
  bool is_delayed = false, has_group = false, has_priority = false, is_lite = false;
  for_each_property(properties, [&](std::string_view name, std::string_view) {
    is_delayed |= name == property::delay || name.starts_with(property::timer_prefix);
    has_group |= name == property::sharding_key;
    has_priority |= name == property::priority;
    is_lite |= name == lite_topic_property;
  });
  if (is_delayed) return message_type::delay;
  if (has_group) return message_type::fifo;
  if (has_priority) return message_type::priority;
  return is_lite ? message_type::lite : message_type::normal;
}

} // namespace cafmq
