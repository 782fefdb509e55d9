#include "messages/codec/delayed_records.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <string>
#include <utility>

#include "messages/codec/digest.hpp"
#include "messages/codec/properties.hpp"
#include "messages/delay.hpp"
#include "messages/names.hpp"
#include "messages/transactions.hpp"

namespace cafmq {

namespace {

/// Far beyond every limit: sums with it do not overflow.
constexpr std::int64_t longest_delay = std::int64_t{1} << 50;

constexpr std::string_view real_topic = "REAL_TOPIC";
constexpr std::string_view real_queue = "REAL_QID";
constexpr std::string_view due_time = "TIMER_OUT_MS";
constexpr std::string_view recalls = "TIMER_DEL_UNIQKEY";
constexpr std::string_view is_half = "TRAN_MSG";
constexpr std::string_view producer_group = "PGROUP";
constexpr std::string_view checks_so_far = "TRANSACTION_CHECK_TIMES";
constexpr std::string_view first_half = "TRAN_PREPARED_QUEUE_OFFSET";
constexpr std::string_view immunity_seconds = "CHECK_IMMUNITY_TIME_IN_SECONDS";
constexpr std::string_view sender_client = "TRAN_SENDER";
constexpr std::string_view sender_application = "TRAN_APPLICATION";
constexpr std::string_view decided_offset = "PARKED_QUEUE_OFFSET";
/// They have done their duty when the message gets to its own topic.
constexpr std::array spent{property::delay,
                           property::deliver_at,
                           property::delay_seconds,
                           property::delay_milliseconds,
                           due_time,
                           recalls,
                           resent_from_property,
                           is_half,
                           checks_so_far,
                           first_half,
                           immunity_seconds,
                           sender_client,
                           sender_application};

/// As Java's Long.parseLong.
std::optional<std::int64_t> integer_in(std::string_view text) {
  if (text.starts_with('+') && !text.starts_with("+-")) text.remove_prefix(1);
  std::int64_t value = 0;
  const auto [end, problem] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (problem != std::errc{} || end != text.data() + text.size()) return std::nullopt;
  return value;
}

std::string recall_properties(std::string_view name, std::string_view due) {
  std::string properties;
  append_property(properties, recalls, name);
  append_property(properties, due_time, due);
  append_property(properties, property::tags, "_RECALL_TAG_");
  constexpr std::size_t key_bytes_max = 1'024;
  if (name.size() <= key_bytes_max) append_property(properties, property::keys, name);
  return properties;
}

} // namespace

bool is_spent(std::string_view name) { return std::ranges::find(spent, name) != spent.end(); }

std::int64_t positive_number(std::string_view text) {
  return std::max<std::int64_t>(integer_in(text).value_or(1), 0);
}

caf::error check_delay(std::string_view topic, std::string_view properties) {
  // A retry or a dead letter has been accepted before.
  if (topic.starts_with(retry_topic_prefix) || topic.starts_with(dead_letter_topic_prefix))
    return {};
  for (const auto name : {property::delay, property::delay_seconds, property::delay_milliseconds,
                          property::deliver_at}) {
    const auto text = find_property(properties, name);
    const auto value = text.empty() ? 0 : integer_in(text);
    const bool is_level = name == property::delay;
    if (!value || (is_level && !std::in_range<std::int32_t>(*value)))
      return make_error(errc::message_illegal,
                        "property " + std::string{name} + " of a message for " + std::string{topic}
                          + " must be an integer" + (value ? " of 32 bits" : "") + ", but is '"
                          + std::string{text.substr(0, 64)} + "'");
    if (is_level && (*value > 0 || !find_property(properties, due_time).empty()))
      break; // the others do not count
  }
  return {};
}

std::string stored_sender_name(std::string_view name) {
  constexpr std::size_t bytes_max = 128, digest_length = 32;
  const auto plain = std::ranges::find_if(name, [](unsigned char c) { return c < ' '; });
  if (plain == name.end() && name.size() <= bytes_max) return std::string{name};
  const auto kept =
    std::min(static_cast<std::size_t>(plain - name.begin()), bytes_max - digest_length);
  return std::string{name.substr(0, kept)} + sha256_hex(name).substr(0, digest_length);
}

/// One pass: this runs for each message that is sent alone.
delivery_wish wish_of(std::string_view properties, wall_time_ms now) {
  delivery_wish result;
  bool has_waited = false;
  for_each_property(properties, [&](std::string_view name, std::string_view value) {
    if (name == property::delay)
      result.level = positive_number(value);
    else if (name == property::delay_seconds && positive_number(value) > 0)
      result.due = now + std::min(positive_number(value), longest_delay / 1'000) * 1'000;
    else if (name == property::delay_milliseconds && positive_number(value) > 0)
      result.due = now + std::min(positive_number(value), longest_delay);
    else if (name == property::deliver_at)
      result.due = positive_number(value);
    else if (name == due_time)
      has_waited = true;
  });
  if (has_waited) result.due = std::min(result.due, now); // a consumer forwards what it received
  if (result.level > 0) result.due = 0;
  return result;
}

caf::expected<std::vector<std::uint8_t>> put_off(const record_view& message, queue_id own,
                                                 wall_time_ms due) {
  auto properties = properties_without(message.properties, [](std::string_view name) {
    return name == real_topic || name == real_queue || name == due_time || name == recalls;
  });
  append_property(properties, real_topic, message.topic);
  append_property(properties, real_queue, std::to_string(own.value));
  if (due > 0) append_property(properties, due_time, std::to_string(due));
  if (properties.size() > properties_bytes_max)
    return make_error(error_reason::properties_too_large,
                      "a delayed message for " + std::string{message.topic} + " has "
                        + std::to_string(properties.size())
                        + " bytes of properties with the name of its queue; the limit is "
                        + std::to_string(properties_bytes_max));
  std::vector<std::uint8_t> draft;
  encode_copy(draft, message, due > 0 ? timer_topic : schedule_topic, properties);
  return draft;
}

caf::expected<std::vector<std::uint8_t>> half_of(const record_view& message, queue_id own,
                                                 std::string_view group, half_sender sender) {
  auto properties = properties_without(message.properties, [](std::string_view name) {
    return (is_spent(name) && name != immunity_seconds) || name == producer_group
           || name == real_topic || name == real_queue;
  });
  append_property(properties, real_topic, message.topic);
  append_property(properties, real_queue, std::to_string(own.value));
  append_property(properties, is_half, "true");
  append_property(properties, producer_group, group);
  if (!sender.client.empty())
    append_property(properties, sender_client, stored_sender_name(sender.client));
  if (!sender.application.empty())
    append_property(properties, sender_application, stored_sender_name(sender.application));
  constexpr std::size_t room_for_checks = 64;
  if (properties.size() > properties_bytes_max - room_for_checks)
    return make_error(error_reason::properties_too_large,
                      "a transactional message for " + std::string{message.topic} + " has "
                        + std::to_string(properties.size())
                        + " bytes of properties with those that the broker needs; the limit is "
                        + std::to_string(properties_bytes_max - room_for_checks));
  std::vector<std::uint8_t> draft;
  encode_copy(draft, message, half_topic, properties);
  return draft;
}

std::vector<std::uint8_t> half_again(const record_view& half, std::int32_t checks,
                                     queue_offset first) {
  auto properties = properties_without(half.properties, [](std::string_view name) {
    return name == checks_so_far || name == first_half;
  });
  append_property(properties, checks_so_far, std::to_string(checks));
  append_property(properties, first_half, std::to_string(first.value));
  std::vector<std::uint8_t> draft;
  encode_copy(draft, half, half_topic, properties);
  return draft;
}

half_facts facts_of(const record_view& half) {
  half_facts facts;
  facts.first = half.offset;
  for_each_property(half.properties, [&](std::string_view name, std::string_view value) {
    if (name == producer_group)
      facts.group = value;
    else if (name == property::unique_key)
      facts.unique_key = value;
    else if (name == checks_so_far)
      facts.checks =
        static_cast<std::int32_t>(std::min<std::int64_t>(positive_number(value), INT32_MAX));
    else if (name == first_half)
      facts.first.value = positive_number(value);
    else if (name == sender_client)
      facts.sender.client = value;
    else if (name == sender_application)
      facts.sender.application = value;
    else if (name == immunity_seconds)
      facts.immunity = std::min(positive_number(value), longest_delay / 1'000);
  });
  return facts;
}

std::vector<std::uint8_t> decision_draft(const record_view& parked, bool is_commit) {
  std::string properties;
  append_property(properties, decided_offset, std::to_string(parked.offset.value));
  append_property(properties, property::unique_key, facts_of(parked).unique_key);
  auto decision = parked;
  decision.body = is_commit ? "commit" : "rollback";
  decision.sys_flag &= sys_flag::born_host_v6;
  std::vector<std::uint8_t> draft;
  encode_copy(draft, decision, parked_topic, properties);
  return draft;
}

std::optional<parked_decision> parked_decision_of(const record_view& record) {
  const auto offset = find_property(record.properties, decided_offset);
  if (offset.empty() || !find_property(record.properties, real_topic).empty()) return std::nullopt;
  return parked_decision{{positive_number(offset)}, record.body == "commit"};
}

std::vector<std::uint8_t> at_once(const record_view& message) {
  std::vector<std::uint8_t> draft;
  auto properties = properties_without(message.properties, is_spent);
  if (const auto named = find_property(message.properties, property::deliver_at);
      !named.empty() && find_property(properties, past_delivery_property).empty())
    append_property(properties, past_delivery_property, named); // the name is shorter, so it fits
  encode_copy(draft, message, message.topic, properties);
  return draft;
}

std::int64_t timer_code(std::string_view properties) {
  std::string_view due;
  bool is_recall = false;
  for_each_property(properties, [&](std::string_view name, std::string_view value) {
    if (name == due_time) due = value;
    is_recall |= name == recalls;
  });
  if (due.empty()) return 0;
  return is_recall ? -positive_number(due) : positive_number(due);
}

std::string own_topic_of(std::string_view properties) {
  return std::string{find_property(properties, real_topic)};
}

std::string recall_name(std::string_view properties) {
  if (const auto named = find_property(properties, recalls); !named.empty())
    return std::string{named};
  return own_topic_of(properties) + "+"
         + std::string{find_property(properties, property::unique_key)};
}

std::vector<std::uint8_t> recall_of(std::string_view topic, std::string_view unique_key,
                                    wall_time_ms due, wall_time_ms now) {
  const auto properties =
    recall_properties(std::string{topic} + "+" + std::string{unique_key}, std::to_string(due));
  std::vector<std::uint8_t> bytes;
  encode_draft(
    bytes, {.topic = timer_topic, .born_timestamp = now, .body = "0", .properties = properties});
  return bytes;
}

std::vector<std::uint8_t> recall_of(const record_view& waiting) {
  const auto properties =
    recall_properties(recall_name(waiting.properties), find_property(waiting.properties, due_time));
  auto recall = waiting;
  recall.body = "0"; // Apache's brokers want one
  recall.sys_flag &= sys_flag::born_host_v6;
  std::vector<std::uint8_t> draft;
  encode_copy(draft, recall, timer_topic, properties);
  return draft;
}

std::optional<std::vector<std::uint8_t>> recall_in(const record_view& message, wall_time_ms due) {
  constexpr wall_time_ms slot = 1'000; // RocketMQ compares the times at this precision
  auto key = find_property(message.properties, recalls);
  if (key.empty()) return std::nullopt;
  // It cannot name a timer of another topic, to which its sender may have no access.
  if (const auto prefix = std::string{message.topic} + "+"; key.starts_with(prefix))
    key.remove_prefix(prefix.size());
  return recall_of(message.topic, key, due + slot, message.born_timestamp);
}

namespace {

template <class Drops>
std::optional<due_message> in_own_queue(const record_view& waited, Drops drops,
                                        std::optional<std::int64_t> origin = {}) {
  const auto topic = find_property(waited.properties, real_topic);
  const auto queue = find_property(waited.properties, real_queue);
  if (topic.empty() || queue.empty()) return std::nullopt;
  due_message result;
  result.own.topic.value = topic;
  const auto [end, problem] =
    std::from_chars(queue.data(), queue.data() + queue.size(), result.own.id.value);
  if (problem != std::errc{} || end != queue.data() + queue.size() || result.own.id.value < 0)
    return std::nullopt;
  auto properties = properties_without(waited.properties, drops);
  if (const auto unmarked = properties.size(); origin && !is_retry_topic(result.own.topic)) {
    append_property(properties, first_half, std::to_string(*origin));
    if (properties.size() > properties_bytes_max) properties.resize(unmarked);
  }
  auto plain = waited; // what a transaction has committed is a message like others
  if (plain.transaction_type() == sys_flag::transaction_commit)
    plain.sys_flag &= ~sys_flag::transaction_mask;
  encode_copy(result.draft, plain, topic, properties);
  return result;
}

/// The mark is the same on all replicas. It is left out where there is no room for it.
std::vector<std::uint8_t> moved_draft(const record_view& source, std::string_view topic,
                                      std::string_view wanted) {
  auto properties =
    properties_without(wanted, [](std::string_view name) { return name == moved_from_property; });
  const auto unmarked = properties.size();
  append_property(properties, moved_from_property,
                  std::to_string(source.store_timestamp) + "-"
                    + std::to_string(source.position.value));
  if (properties.size() > properties_bytes_max) properties.resize(unmarked);
  std::vector<std::uint8_t> draft;
  encode_copy(draft, source, topic, properties);
  return draft;
}

bool names_own_queue(std::string_view name) { return name == real_topic || name == real_queue; }

} // namespace

std::optional<due_message> bring_back(const record_view& waited) {
  const bool was_half = waited.topic == half_topic || waited.topic == parked_topic;
  return in_own_queue(waited, [=](std::string_view name) {
    return is_spent(name) || (was_half && names_own_queue(name));
  });
}

std::optional<due_message> for_consumers(const record_view& waited) {
  const bool had_level = waited.topic == schedule_topic;
  const bool had_time = waited.topic == timer_topic;
  const auto drops = [=](std::string_view name) {
    if (name == moved_from_property || name == first_half || name == sender_client
        || name == sender_application)
      return true;
    if (had_level) return name.starts_with(property::timer_prefix);
    return !had_time && names_own_queue(name);
  };
  return in_own_queue(waited, drops,
                      had_level || had_time ? waited.position.value : facts_of(waited).first.value);
}

std::string_view release_origin(std::string_view properties) {
  return find_property(properties, first_half);
}

due_message as_timer(const record_view& waiting, wall_time_ms due) {
  auto properties = properties_without(waiting.properties, [](std::string_view name) {
    return name == property::delay || name == due_time;
  });
  append_property(properties, due_time, std::to_string(due));
  return {{{std::string{timer_topic}}, {0}}, moved_draft(waiting, timer_topic, properties)};
}

std::vector<std::uint8_t> as_moved(const record_view& record) {
  return moved_draft(record, record.topic, record.properties);
}

bool has_move_mark(std::span<const std::uint8_t> drafts) {
  const auto first = check_record(drafts);
  return first.kind == record_kind::valid
         && !find_property(first.record.properties, moved_from_property).empty();
}

} // namespace cafmq
