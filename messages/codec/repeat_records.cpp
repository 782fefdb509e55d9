#include "messages/codec/repeat_records.hpp"

#include <algorithm>
#include <cassert>

#include "messages/codec/big_endian.hpp"
#include "messages/codec/compression.hpp"
#include "messages/codec/delayed_records.hpp"
#include "messages/codec/digest.hpp"
#include "messages/codec/java_hash.hpp"
#include "messages/codec/properties.hpp"
#include "messages/deduplication.hpp"
#include "messages/delay.hpp"
#include "messages/transactions.hpp"

namespace cafmq {

namespace {

constexpr std::int32_t retry_bit = 1 << 30, key_bit = 1 << 29;
constexpr int mark_value_shift = 16, window_digits = 11, bits_per_window_scale = 5;
constexpr std::int32_t mark_value_max = (1 << 13) - 1, window_count_max = (1 << window_digits) - 1;

constexpr std::string_view sent_topic_property = "REAL_TOPIC", sent_queue_property = "REAL_QID";
constexpr std::string_view recalled_property = "TIMER_DEL_UNIQKEY", due_property = "TIMER_OUT_MS";

// The tags in `repeats_topic`.
constexpr std::string_view retry_tag = "RETRY", same_key_tag = "SAME_KEY";
constexpr std::string_view moved_key_tag = "MOVED_KEY", moved_recall_tag = "MOVED_RECALL";
constexpr std::string_view referral_tag = "REFERRAL";

constexpr std::string_view referred_broker_property = "REFERRED_BROKER";
constexpr std::string_view repeat_id_property = "REPEAT_ID", first_id_property = "FIRST_ID";
// Of a moved key. Its born time and born host are the store time and store host of its message.
constexpr std::string_view first_offset_property = "FIRST_OFFSET";
constexpr std::string_view first_position_property = "FIRST_POSITION";
constexpr std::string_view first_broker_property = "FIRST_BROKER";
constexpr std::string_view window_property = "WINDOW_SEC";

/// An id or key of any length fits into the properties of a note.
constexpr std::size_t noted_bytes_max = 1'024;

std::int64_t number_in(const record_view& record, std::string_view name) {
  const auto text = find_property(record.properties, name);
  return text.empty() ? 0 : positive_number(text);
}

bool waits_in_system_topic(const record_view& record) {
  return record.topic == timer_topic || record.topic == schedule_topic || record.topic == half_topic
         || record.topic == repeats_topic;
}

bool is_packed(const record_view& record) { return (record.sys_flag & sys_flag::compressed) != 0; }

/// A body that cannot be unpacked counts as it is.
std::string plain_body_of(const record_view& record) {
  if (is_packed(record))
    if (auto plain = decompress(record.body, record.sys_flag, decompressed_bytes_max))
      return std::move(*plain);
  return std::string{record.body};
}

std::uint32_t ipv4_of(const record_host& host) {
  return host.address.size() == 4 ? load_big_endian<std::uint32_t>(host.address.data()) : 0;
}

void append_if_set(std::string& properties, std::string_view name, std::string_view value) {
  if (!value.empty()) append_property(properties, name, value);
}

std::string moved_key_properties(const record_view& record, const stored_message& first) {
  std::string result;
  append_property(result, property::tags, moved_key_tag);
  append_property(result, sent_topic_property, sent_topic_of(record));
  append_property(result, sent_queue_property, std::to_string(first.queue.value));
  for (const auto name : {property::unique_key, property::deduplication_key})
    append_if_set(result, name, find_property(record.properties, name));
  append_property(result, first_offset_property, std::to_string(first.offset.value));
  append_property(result, first_position_property, std::to_string(first.position.value));
  append_property(result, window_property, std::to_string(held_window_of(record).count()));
  append_if_set(result, first_broker_property, first.broker.value);
  if (first.due > 0) append_property(result, due_property, std::to_string(first.due));
  return result;
}

} // namespace

std::int32_t flag_bits_of(const repeat_mark& mark) {
  assert(mark.window.count() >= 0 && mark.window <= 2 * deduplication_window_max);
  auto bits = mark.expects_retry ? retry_bit : 0;
  if (mark.window.count() == 0)
    return bits
           | (mark.expects_retry ? (mark.sender_code & mark_value_max) << mark_value_shift : 0);
  auto count = static_cast<std::int32_t>(mark.window.count());
  std::int32_t scale = 0;
  for (; count > window_count_max; ++scale)
    count = ((count - 1) >> bits_per_window_scale) + 1;
  return bits | key_bit | (scale << window_digits | count) << mark_value_shift;
}

repeat_mark mark_of(const record_view& record) {
  const auto value = record.sys_flag >> mark_value_shift & mark_value_max;
  repeat_mark result{(record.sys_flag & retry_bit) != 0};
  if ((record.sys_flag & key_bit) == 0) {
    result.sender_code = value;
    return result;
  }
  const std::chrono::seconds window{std::int64_t{value & window_count_max}
                                    << (value >> window_digits) * bits_per_window_scale};
  // A client of an earlier release could set these bits.
  if (window <= 2 * deduplication_window_max) result.window = window;
  return result;
}

std::int32_t sender_code_of(std::string_view client) {
  return static_cast<std::int32_t>(static_cast<std::uint32_t>(java_hash(client)) % mark_value_max)
         + 1;
}

std::string_view sent_topic_of(const record_view& record) {
  return waits_in_system_topic(record) ? find_property(record.properties, sent_topic_property)
                                       : record.topic;
}

stored_message first_copy_of(const record_view& record) {
  stored_message result{record.queue, record.offset, record.position, record.store_timestamp};
  result.first_id = find_property(record.properties, property::unique_key);
  if (!waits_in_system_topic(record)) return result;
  result.queue.value = static_cast<std::int32_t>(number_in(record, sent_queue_property));
  result.due = number_in(record, due_property);
  if (record.topic != repeats_topic) return result;
  result.offset.value = number_in(record, first_offset_property);
  result.position.value = number_in(record, first_position_property);
  result.store_timestamp = record.born_timestamp;
  result.broker.value = find_property(record.properties, first_broker_property);
  result.store_address = ipv4_of(record.born_host);
  result.store_port = static_cast<std::uint16_t>(record.born_host.port);
  return result;
}

bool has_same_body(const record_view& stored, const record_view& sent) {
  if (stored.topic == repeats_topic) return stored.body == sha256_hex(plain_body_of(sent));
  if (!is_packed(stored) && !is_packed(sent)) return stored.body == sent.body;
  return (is_packed(stored) && is_packed(sent) && stored.body == sent.body)
         || plain_body_of(stored) == plain_body_of(sent);
}

std::optional<timer_recall> recall_by(const record_view& record) {
  if (record.topic != timer_topic && record.topic != repeats_topic) return std::nullopt;
  const auto name = find_property(record.properties, recalled_property);
  if (name.empty()) return std::nullopt;
  return timer_recall{name, number_in(record, due_property)};
}

std::chrono::seconds held_window_of(const record_view& record) {
  if (record.topic != repeats_topic) return mark_of(record).window;
  return std::min<std::chrono::seconds>(std::chrono::seconds{number_in(record, window_property)},
                                        2 * deduplication_window_max);
}

bool append_moved_key(std::vector<std::uint8_t>& out, const record_view& record,
                      const broker_name& broker, wall_time_ms now) {
  const bool was_moved = record.topic == repeats_topic;
  draft moved{.topic = repeats_topic, .body = "0", .properties = {}};
  moved.born_timestamp = was_moved ? record.born_timestamp : record.store_timestamp;
  std::string properties, digest;
  if (const auto recall = recall_by(record)) {
    append_property(properties, property::tags, moved_recall_tag);
    append_property(properties, recalled_property, recall->name);
    append_property(properties, due_property, std::to_string(recall->due));
  } else {
    using std::chrono::milliseconds;
    const auto window = held_window_of(record);
    const auto left =
      std::chrono::ceil<std::chrono::seconds>(milliseconds{moved.born_timestamp - now} + window);
    if (window.count() == 0 || left.count() <= 0 || record.topic == half_topic) return false;
    auto first = first_copy_of(record);
    if (!was_moved) first.broker = broker;
    properties = moved_key_properties(record, first);
    moved.body = digest = was_moved ? std::string{record.body} : sha256_hex(plain_body_of(record));
    moved.sys_flag = flag_bits_of({.window = std::min(left, window)});
    const auto& host = was_moved ? record.born_host : record.store_host;
    moved.born_address = ipv4_of(host);
    moved.born_port = host.port;
  }
  moved.properties = properties;
  encode_draft(out, moved);
  return true;
}

void append_referral(std::vector<std::uint8_t>& out, const record_view& sent,
                     const broker_name& broker, std::chrono::seconds window) {
  std::string properties;
  append_property(properties, property::tags, referral_tag);
  append_property(properties, sent_topic_property, sent_topic_of(sent));
  append_property(properties, referred_broker_property, broker.value);
  append_if_set(properties, property::deduplication_key,
                deduplication_key_in(sent.properties).substr(0, referred_key_bytes_max));
  draft referral{.topic = repeats_topic, .body = "0", .properties = properties};
  referral.born_timestamp = sent.born_timestamp;
  if (window.count() > 0) referral.sys_flag = flag_bits_of({.window = window + referral_margin});
  encode_draft(out, referral);
}

std::string_view referred_broker_of(const record_view& record) {
  return record.topic == repeats_topic ? find_property(record.properties, referred_broker_property)
                                       : std::string_view{};
}

void append_repeat_note(std::vector<std::uint8_t>& out, const record_view& sent,
                        const stored_message& first) {
  const auto shortened = [&](std::string_view name) {
    return find_property(sent.properties, name).substr(0, noted_bytes_max);
  };
  const auto id = shortened(property::unique_key);
  const auto first_id = std::string_view{first.first_id}.substr(0, noted_bytes_max);
  std::string properties, keys{first_id};
  if (id != first_id) keys.append(" ").append(id);
  append_property(properties, property::tags,
                  first.repeat == repeat_kind::retry ? retry_tag : same_key_tag);
  append_if_set(properties, property::keys, keys);
  append_if_set(properties, sent_topic_property, sent_topic_of(sent));
  append_if_set(properties, repeat_id_property, id);
  append_if_set(properties, first_id_property, first_id);
  append_if_set(properties, property::deduplication_key, shortened(property::deduplication_key));
  auto note = sent;
  note.body = "0"; // Apache's brokers want one
  note.sys_flag &= sys_flag::born_host_v6;
  encode_copy(out, note, repeats_topic, properties);
}

std::optional<repeat_note> read_repeat_note(const record_view& record) {
  const auto text = [&](std::string_view name) {
    return std::string{find_property(record.properties, name)};
  };
  const auto tag = find_property(record.properties, property::tags);
  if (record.topic != repeats_topic || (tag != retry_tag && tag != same_key_tag))
    return std::nullopt;
  return repeat_note{{text(sent_topic_property)},
                     tag == retry_tag ? repeat_kind::retry : repeat_kind::same_key,
                     text(repeat_id_property),
                     text(first_id_property),
                     text(property::deduplication_key)};
}

} // namespace cafmq
