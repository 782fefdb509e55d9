#include "actors/rules/lite_rules.hpp"

#include <algorithm>
#include <charconv>

#include "actors/rules/advised_command.hpp"
#include "messages/errors.hpp"
#include "messages/message_type.hpp"

namespace cafmq {

namespace {

/// `%LMQ%$parent$name` is RocketMQ's name of a lite topic's queue (LiteUtil.java).
constexpr std::string_view lite_key_prefix = "%LMQ%$";
constexpr char lite_key_separator = '$';
constexpr std::chrono::minutes lite_expiration_max = std::chrono::days{30};

bool is_lite_character(char one_char) {
  return (one_char >= 'a' && one_char <= 'z') || (one_char >= 'A' && one_char <= 'Z')
         || (one_char >= '0' && one_char <= '9') || one_char == '-' || one_char == '_';
}

/// The position of the separator behind the parent's name; npos: it is not a key.
std::size_t end_of_lite_parent(std::string_view key) {
  return key.starts_with(lite_key_prefix) ? key.find(lite_key_separator, lite_key_prefix.size())
                                          : std::string_view::npos;
}

} // namespace

bool is_lite_name(std::string_view name) {
  return !name.empty() && name.size() <= lite_topic_bytes_max
         && std::ranges::all_of(name, is_lite_character);
}

caf::error check_lite_name(std::string_view name) {
  if (is_lite_name(name)) return {};
  return make_error(errc::invalid_parameter, "the name of a lite topic needs 1 to "
                                               + std::to_string(lite_topic_bytes_max)
                                               + " letters, digits, - or _");
}

caf::error check_lite_sync(const sync_lite_topics& request) {
  const auto refuse = [](const std::string& why) {
    return make_error(errc::invalid_parameter, why);
  };
  if (request.change > lite_change::restore || request.start > lite_start::time)
    return refuse("the lite subscription has an unknown action or start");
  if (request.start != lite_start::last && request.change != lite_change::add)
    return refuse("only a lite topic that is added can have a start");
  if (request.start_value < 0) return refuse("the start of a lite topic must not be negative");
  if (request.start == lite_start::tail && request.start_value > lite_tail_max)
    return refuse("a lite topic can start with at most its last " + std::to_string(lite_tail_max)
                  + " messages");
  if (request.names.size() > lite_subscriptions_max)
    return make_error(error_reason::lite_subscription_quota,
                      "a consumer may have " + std::to_string(lite_subscriptions_max)
                        + " lite subscriptions");
  for (const auto& name : request.names)
    if (auto refused = check_lite_name(name)) return refused;
  return {};
}

topic_name lite_parent_of(const group_settings& group) {
  const auto found = group.attributes.find(lite_parent_attribute);
  return found == group.attributes.end() ? topic_name{} : topic_name{found->second};
}

bool has_exclusive_lite_topics(const group_settings& group) {
  const auto found = group.attributes.find(lite_model_attribute);
  return found != group.attributes.end() && found->second == lite_model_exclusive;
}

caf::error check_lite_group(const group_name& group, const group_settings* known,
                            const topic_config& topic) {
  const auto& parent = topic.topic.value;
  if (type_of(topic) != message_type::lite)
    return make_error(errc::invalid_parameter,
                      "topic " + parent + " has no lite topics, because its type is not LITE");
  if (known != nullptr && lite_parent_of(*known) == topic.topic) return {};
  return make_error(
    errc::invalid_parameter,
    "group " + group.value + " is not bound to topic " + parent + "; run: "
      + advised_command("group set", {group.value}, "--lite-parent " + advised_word(parent)));
}

caf::error check_not_lite_group(const group_name& group, const group_settings* known) {
  if (known == nullptr || !known->attributes.contains(lite_parent_attribute)) return {};
  return make_error(errc::invalid_parameter, "group " + group.value
                                               + " accepts only lite consumers of topic "
                                               + lite_parent_of(*known).value);
}

std::optional<std::chrono::minutes> parse_lite_expiration(std::string_view text) {
  std::int64_t value = 0;
  const auto* const end = text.data() + text.size();
  const auto [stop, failure] = std::from_chars(text.data(), end, value);
  if (failure != std::errc{} || stop != end || value < -1 || value > lite_expiration_max.count())
    return std::nullopt;
  return std::chrono::minutes{std::max<std::int64_t>(value, 0)}; // Apache's default is -1
}

std::chrono::minutes lite_expiration_of(const topic_config& topic) {
  const auto found = topic.attributes.find(lite_expiration_attribute);
  if (found == topic.attributes.end()) return {};
  return parse_lite_expiration(found->second).value_or(std::chrono::minutes{0});
}

local_queue lite_progress_key(const local_queue& parent, std::string_view name) {
  auto key = parent;
  key.topic.value.insert(0, lite_key_prefix).append(1, lite_key_separator).append(name);
  return key;
}

std::optional<std::string_view> lite_name_in(const local_queue& key) {
  const std::string_view text = key.topic.value;
  const auto end = end_of_lite_parent(text);
  if (end == std::string_view::npos) return std::nullopt;
  return text.substr(end + 1);
}

local_queue stored_queue_of(const local_queue& key) {
  const auto end = end_of_lite_parent(key.topic.value);
  if (end == std::string_view::npos) return key;
  return {{key.topic.value.substr(lite_key_prefix.size(), end - lite_key_prefix.size())}, key.id};
}

} // namespace cafmq
