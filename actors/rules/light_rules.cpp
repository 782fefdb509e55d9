#include "actors/rules/light_rules.hpp"

#include <algorithm>
#include <charconv>

#include "actors/rules/name_rules.hpp"
#include "actors/rules/property_limit.hpp"
#include "messages/codec/digest.hpp"
#include "messages/codec/properties.hpp"
#include "messages/names.hpp"
#include "messages/remoting/name_server_bodies.hpp"

namespace cafmq {

namespace {

/// The digits of any offset, and a comma.
constexpr std::size_t light_offset_bytes_max = 20;

std::string with_light_placeholder(std::string_view properties, std::size_t count) {
  auto result = properties_without(
    properties, [](std::string_view name) { return name == light_offsets_property; });
  append_property(result, light_offsets_property, std::string(count * light_offset_bytes_max, '0'));
  return result;
}

} // namespace

bool has_light_prefix(std::string_view name) {
  if (!name.starts_with(light_prefix)) return false;
  // MQTT's shared subscriptions begin with $share.
  const auto rest = name.substr(light_prefix.size());
  return !rest.starts_with('$') || rest.find('$', 1) == std::string_view::npos;
}

bool is_light_name(std::string_view name) {
  return has_light_prefix(name) && name.size() > light_prefix.size()
         && name.size() <= light_name_bytes_max
         && std::ranges::none_of(name,
                                 [](unsigned char byte) { return byte < ' ' || byte == 0x7F; })
         && (std::ranges::all_of(name, [](unsigned char byte) { return byte < 0x80; })
             || remoting::is_valid_utf8(std::string{name}));
}

local_queue all_light_queues() { return {{std::string{light_prefix}}, {0}}; }

light_key light_key_of(std::string_view name) {
  constexpr int hexadecimal = 16, word_digits = 16;
  const auto digits = sha256_hex(name);
  light_key key{};
  const auto* next = digits.data();
  for (auto& word : key)
    next = std::from_chars(next, next + word_digits, word, hexadecimal).ptr;
  return key;
}

std::vector<std::string_view> light_list(std::string_view list) {
  std::vector<std::string_view> items;
  for (std::size_t begin = 0; !list.empty() && begin <= list.size();
       begin += items.back().size() + 1)
    items.push_back(list.substr(begin, list.find(',', begin) - begin));
  return items;
}

bool names_light_queue(std::string_view names) {
  return std::ranges::any_of(light_list(names), has_light_prefix);
}

bool feeds_light_queues(std::string_view topic) {
  const topic_name name{std::string{topic}};
  return is_open_to_clients(name) && !is_retry_topic(name) && !is_dead_letter_topic(name);
}

caf::error check_light_names(std::string_view topic, std::string_view properties) {
  const auto names = light_list(find_property(properties, light_names_property));
  if (names.size() > light_names_per_message_max)
    return make_error(errc::message_illegal, "a message names " + std::to_string(names.size())
                                               + " light queues; the limit is "
                                               + std::to_string(light_names_per_message_max));
  for (const auto name : names)
    if (has_light_prefix(name) && !is_light_name(name))
      return make_error(errc::message_illegal, "the name of a light queue is %LMQ% and UTF-8 text "
                                               "without control characters, with at most "
                                                 + std::to_string(light_name_bytes_max)
                                                 + " bytes in all");
  return check_sent_properties(topic, with_light_placeholder(properties, names.size()).size());
}

void reserve_light_offsets(std::string& properties) {
  const auto names = find_property(properties, light_names_property);
  if (!names_light_queue(names)) return;
  auto reserved = with_light_placeholder(properties, light_list(names).size());
  if (reserved.size() <= sent_properties_bytes_max) properties = std::move(reserved);
}

} // namespace cafmq
