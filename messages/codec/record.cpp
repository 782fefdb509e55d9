#include "messages/codec/record.hpp"

#include <algorithm>
#include <cassert>

#include "messages/codec/big_endian.hpp"
#include "messages/codec/crc32.hpp"
#include "messages/codec/java_hash.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/record_checksum.hpp"
#include "messages/message.hpp"

namespace cafmq {

namespace {

// Offsets of the fields before the first host, whose size varies.
constexpr std::size_t at_magic = 4, at_crc = 8, at_queue_id = 12, at_flag = 16,
                      at_queue_offset = 20, at_position = 28, at_sys_flag = 36,
                      at_born_timestamp = 40, at_born_host = 48;
constexpr std::size_t host_bytes_v4 = 8, host_bytes_v6 = 20;
constexpr std::size_t after_hosts_bytes =
  4 + 8 + 4; // reconsume times, prepared offset, body length

/// A transaction needs more than an append, an inner batch more than one offset a record, and the
/// stamp writes an IPv4 store host.
constexpr std::int32_t refused_in_draft = sys_flag::transaction_mask | sys_flag::store_host_v6
                                          | sys_flag::need_unwrap | sys_flag::inner_batch;

struct record_layout {
  std::size_t born_host_bytes, store_host_bytes;

  explicit record_layout(std::int32_t flags)
      : born_host_bytes((flags & sys_flag::born_host_v6) != 0 ? host_bytes_v6 : host_bytes_v4),
        store_host_bytes((flags & sys_flag::store_host_v6) != 0 ? host_bytes_v6 : host_bytes_v4) {}

  std::size_t at_store_timestamp() const { return at_born_host + born_host_bytes; }
  std::size_t at_store_host() const { return at_store_timestamp() + 8; }
  std::size_t at_reconsume_times() const { return at_store_host() + store_host_bytes; }
  std::size_t at_body() const { return at_reconsume_times() + after_hosts_bytes; }
};

record_host read_host(const std::uint8_t* from, std::size_t bytes) {
  return {{from, bytes - 4}, load_big_endian<std::int32_t>(from + bytes - 4)};
}

/// Cuts `length` bytes and as many as `next` takes off the front of `rest`; false when there are
/// not so many.
bool cut(std::span<const std::uint8_t>& rest, std::int64_t length, std::size_t next,
         std::string_view& text) {
  if (length < 0 || rest.size() < static_cast<std::size_t>(length) + next) return false;
  text = {reinterpret_cast<const char*>(rest.data()), static_cast<std::size_t>(length)};
  rest = rest.subspan(static_cast<std::size_t>(length));
  return true;
}

/// A walk over records would wait for the memory at each length field. Neighbours mostly have one
/// size, so this prefetches the byte `at` of a later one.
[[gnu::always_inline]] inline void prefetch_later_record(std::span<const std::uint8_t> bytes,
                                                         std::int32_t size, std::size_t at) {
  constexpr std::size_t records_ahead = 8;
  if (const auto later = records_ahead * static_cast<std::size_t>(size) + at; later < bytes.size())
    __builtin_prefetch(bytes.data() + later);
}

/// Reads a record out of bytes that state its size; trusts nothing in them. This runs several times
/// a message, so one comparison bounds the fields before the body, and the result is built in
/// place.
checked_record read_record(std::span<const std::uint8_t> bytes, std::int32_t magic) {
  if (bytes.size() < record_fixed_bytes_v1) return {};
  const auto* from = bytes.data();
  const auto size = static_cast<std::int32_t>(bytes.size());
  const auto flags = load_big_endian<std::int32_t>(from + at_sys_flag);
  const record_layout layout{flags};
  const auto topic_length_bytes = static_cast<std::size_t>(magic == record_magic_v2 ? 2 : 1);
  if (bytes.size() < layout.at_body() + topic_length_bytes + 2) return {};
  std::string_view body, topic, properties;
  auto rest = bytes.subspan(layout.at_body());
  if (!cut(rest, load_big_endian<std::int32_t>(rest.data() - 4), topic_length_bytes, body))
    return {};
  // A V1 topic length is one signed byte.
  const std::int64_t topic_length = topic_length_bytes == 2
                                      ? load_big_endian<std::int16_t>(rest.data())
                                      : load_big_endian<std::int8_t>(rest.data());
  rest = rest.subspan(topic_length_bytes);
  if (!cut(rest, topic_length, 2, topic)) return {};
  const std::int64_t properties_length = load_big_endian<std::int16_t>(rest.data());
  rest = rest.subspan(2);
  if (!cut(rest, properties_length, 0, properties)) return {};
  if (!rest.empty()) return {record_kind::invalid, size, {}};
  const auto* prepared = from + layout.at_reconsume_times() + 4;
  const bool is_checksum = *prepared != 0;
  return {record_kind::valid,
          size,
          {.size = size,
           .magic = magic,
           .body_crc = load_big_endian<std::int32_t>(from + at_crc),
           .queue = {load_big_endian<std::int32_t>(from + at_queue_id)},
           .flag = load_big_endian<std::int32_t>(from + at_flag),
           .offset = {load_big_endian<std::int64_t>(from + at_queue_offset)},
           .position = {load_big_endian<std::int64_t>(from + at_position)},
           .sys_flag = flags,
           .born_timestamp = load_big_endian<std::int64_t>(from + at_born_timestamp),
           .born_host = read_host(from + at_born_host, layout.born_host_bytes),
           .store_timestamp = load_big_endian<std::int64_t>(from + layout.at_store_timestamp()),
           .store_host = read_host(from + layout.at_store_host(), layout.store_host_bytes),
           .reconsume_times = load_big_endian<std::int32_t>(from + layout.at_reconsume_times()),
           .prepared_transaction_offset = is_checksum ? 0 : load_big_endian<std::int64_t>(prepared),
           .body = body,
           .topic = topic,
           .properties = properties}};
}

checked_record read_first_record(std::span<const std::uint8_t> bytes) {
  if (bytes.size() < 8) return {};
  auto size = load_big_endian<std::int32_t>(bytes.data());
  auto magic = load_big_endian<std::int32_t>(bytes.data() + at_magic);
  if (magic == blank_magic) return {record_kind::blank, size, {}};
  if (magic != record_magic_v1 && magic != record_magic_v2) return {};
  if (size < 0 || bytes.size() < static_cast<std::size_t>(size)) return {};
  return read_record(bytes.first(static_cast<std::size_t>(size)), magic);
}

std::span<const std::uint8_t> bytes_of(std::string_view text) {
  return {reinterpret_cast<const std::uint8_t*>(text.data()), text.size()};
}

caf::error illegal(std::string reason) {
  return make_error(errc::message_illegal, "the batch is refused: " + std::move(reason));
}

constexpr std::int64_t sector_bytes = 512;

bool lacks_sector(std::string_view text, log_position at) {
  while (!text.empty()) {
    const auto left = static_cast<std::size_t>(sector_bytes - at.value % sector_bytes);
    const auto part = text.substr(0, left);
    if (part.find_first_not_of('\0') == std::string_view::npos) return true;
    text.remove_prefix(part.size());
    at = at + std::ssize(part);
  }
  return false;
}

} // namespace

[[gnu::flatten]] checked_record check_record(std::span<const std::uint8_t> bytes,
                                             body_check check) {
  auto result = read_first_record(bytes); // every path returns it, so it is not copied
  if (result.kind != record_kind::valid) return result;
  const auto& record = result.record;
  const auto at_body = record_layout{0}.at_body();
  prefetch_later_record(bytes, record.size, 0);
  prefetch_later_record(bytes, record.size, at_born_host);
  prefetch_later_record(bytes, record.size, at_body);
  prefetch_later_record(bytes, record.size, at_body + record.body.size());
  if (check == body_check::skip) return result;
  if (!matches_checksum(bytes, record)
      || (check == body_check::crc && !record.body.empty()
          && masked_crc32(bytes_of(record.body)) != record.body_crc))
    result = {};
  return result;
}

bool is_torn(const record_view& record, std::span<const std::uint8_t> behind) {
  const auto at_properties = record.position + (record.size - std::ssize(record.properties));
  const auto at_topic = at_properties + -(2 + std::ssize(record.topic));
  if (lacks_sector(record.properties, at_properties) || lacks_sector(record.topic, at_topic))
    return true;
  // Messages of clients have properties; what brokers write for themselves may end in its topic.
  const auto last = record.properties.empty() ? record.topic : record.properties;
  return !last.empty() && last.back() == '\0'
         && std::all_of(behind.begin(), behind.end(), [](std::uint8_t byte) { return byte == 0; });
}

std::int64_t tags_code(std::string_view properties) {
  auto tags = find_property(properties, property::tags);
  return tags.empty() ? 0 : java_hash(tags);
}

std::size_t draft_size(const draft& d) {
  auto fixed = record_fixed_bytes_v1 + (d.topic.size() > topic_bytes_max_v1 ? 1 : 0);
  return fixed + d.body.size() + d.topic.size() + d.properties.size();
}

void encode_draft(std::vector<std::uint8_t>& out, const draft& d) {
  auto size = draft_size(d);
  bool is_v2 = d.topic.size() > topic_bytes_max_v1;
  auto start = out.size();
  if (out.capacity() < start + size) out.reserve(std::max(start + size, 2 * start));
  out.resize(start + record_layout{0}.at_body()); // zeros what a draft leaves open
  auto* to = out.data() + start;
  store_big_endian(to, static_cast<std::int32_t>(size));
  store_big_endian(to + at_magic, is_v2 ? record_magic_v2 : record_magic_v1);
  store_big_endian(to + at_flag, d.flag);
  store_big_endian(to + at_sys_flag, d.sys_flag);
  store_big_endian(to + at_born_timestamp, d.born_timestamp);
  store_big_endian(to + at_born_host, d.born_address);
  store_big_endian(to + at_born_host + 4, d.born_port);
  to += at_born_host + host_bytes_v4 + 8 + host_bytes_v4;
  store_big_endian(to, d.reconsume_times);
  to += 4 + 8;
  store_big_endian(to, static_cast<std::int32_t>(d.body.size()));
  const auto put = [&](std::span<const std::uint8_t> bytes) {
    out.insert(out.end(), bytes.begin(), bytes.end());
  };
  put(bytes_of(d.body));
  if (is_v2) out.push_back(static_cast<std::uint8_t>(d.topic.size() >> 8));
  out.push_back(static_cast<std::uint8_t>(d.topic.size()));
  put(bytes_of(d.topic));
  out.push_back(static_cast<std::uint8_t>(d.properties.size() >> 8));
  out.push_back(static_cast<std::uint8_t>(d.properties.size()));
  put(bytes_of(d.properties));
}

void encode_copy(std::vector<std::uint8_t>& out, const record_view& record, std::string_view topic,
                 std::string_view properties) {
  const bool is_v6 = (record.sys_flag & sys_flag::born_host_v6) != 0;
  draft d;
  d.topic = topic;
  d.flag = record.flag;
  d.sys_flag = record.sys_flag & ~sys_flag::store_host_v6;
  d.born_timestamp = record.born_timestamp;
  if (!is_v6) d.born_address = load_big_endian<std::uint32_t>(record.born_host.address.data());
  d.born_port = record.born_host.port;
  d.reconsume_times = record.reconsume_times;
  d.body = record.body;
  d.properties = properties;
  const auto start = out.size();
  encode_draft(out, d);
  if (!is_v6) return;
  // A draft has the short address; the long one takes its place.
  const auto& address = record.born_host.address;
  const auto at = out.begin() + static_cast<std::ptrdiff_t>(start + at_born_host);
  const auto place = out.insert(at, address.size() - sizeof d.born_address, 0);
  std::ranges::copy(address, place);
  store_big_endian(out.data() + start, static_cast<std::int32_t>(out.size() - start));
}

caf::expected<void> validate_drafts(std::span<const std::uint8_t> drafts, std::string_view topic,
                                    std::int32_t count, const draft_limits& limits) {
  std::int64_t seen = 0;
  while (!drafts.empty()) {
    auto checked = check_record(drafts);
    if (checked.kind != record_kind::valid)
      return illegal("message " + std::to_string(seen) + " is not a complete record");
    const auto& record = checked.record;
    if (record.topic != topic)
      return illegal("message " + std::to_string(seen) + " is for another topic than its batch");
    if ((record.sys_flag & refused_in_draft) != 0 || record.prepared_transaction_offset != 0
        || has_checksum(drafts, record))
      return illegal("message " + std::to_string(seen)
                     + " has a system flag that a plain send may not have");
    if (record.born_timestamp < 0) // that marks the placeholders of lost messages
      return illegal("message " + std::to_string(seen) + " has a born time before 1970");
    if (record.body.size() > static_cast<std::size_t>(limits.body_bytes_max))
      return make_error(error_reason::body_too_large,
                        "message " + std::to_string(seen) + " has a body of "
                          + std::to_string(record.body.size()) + " bytes, the limit is "
                          + std::to_string(limits.body_bytes_max));
    drafts = drafts.subspan(static_cast<std::size_t>(checked.size));
    ++seen;
  }
  if (seen != count || seen == 0)
    return illegal("it holds " + std::to_string(seen) + " messages and announces "
                   + std::to_string(count));
  return caf::unit;
}

std::int32_t stamp_record(std::span<std::uint8_t> bytes, const record_stamp& stamp) {
  assert(bytes.size() >= record_fixed_bytes_v1
         && std::cmp_less_equal(record_size(bytes), bytes.size()));
  auto* to = bytes.data();
  auto flags = load_big_endian<std::int32_t>(to + at_sys_flag);
  const auto at_body = record_layout{flags}.at_body();
  const auto at_store_timestamp = record_layout{flags}.at_store_timestamp();
  auto body_length = static_cast<std::size_t>(load_big_endian<std::int32_t>(to + at_body - 4));
  store_big_endian(to + at_crc, masked_crc32({to + at_body, body_length}));
  if (stamp.repeat_mark)
    store_big_endian(to + at_sys_flag, (flags & ~sys_flag::repeat_mark_mask) | *stamp.repeat_mark);
  store_big_endian(to + at_queue_id, stamp.queue.value);
  store_big_endian(to + at_queue_offset, stamp.offset.value);
  store_big_endian(to + at_position, stamp.position.value);
  store_big_endian(to + at_store_timestamp, stamp.store_timestamp);
  store_big_endian(to + at_store_timestamp + 8, stamp.store_address);
  store_big_endian(to + at_store_timestamp + 12, stamp.store_port);
  return load_big_endian<std::int32_t>(to);
}

void write_blank(std::span<std::uint8_t> out, std::int32_t bytes_left) {
  store_big_endian(out.data(), bytes_left);
  store_big_endian(out.data() + at_magic, blank_magic);
}

std::int32_t record_size(std::span<const std::uint8_t> bytes) {
  const auto size = bytes.size() < 4 ? 0 : load_big_endian<std::int32_t>(bytes.data());
  prefetch_later_record(bytes, size, 0);
  return size;
}

} // namespace cafmq
