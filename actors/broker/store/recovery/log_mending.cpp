#include "actors/broker/store/recovery/log_mending.hpp"

#include <algorithm>

#include "actors/broker/store/log/record_verification.hpp"
#include "messages/codec/big_endian.hpp"
#include "messages/codec/crc32.hpp"
#include "messages/codec/record_checksum.hpp"

namespace cafmq {

namespace {

constexpr std::string_view nameless_topic = "-"; // fits wherever a message was
constexpr std::size_t least_bytes = record_fixed_bytes_v1 + nameless_topic.size();

std::string name_of(const record_view& record) {
  return "message " + std::to_string(record.offset.value) + " of queue "
         + std::to_string(record.queue.value) + " of topic " + std::string{record.topic};
}

/// The record with zeros for its body, which are compressed in no way.
std::vector<std::uint8_t> without_body(std::span<const std::uint8_t> bytes,
                                       const record_view& record) {
  std::vector<std::uint8_t> copy{bytes.begin(), bytes.end()};
  const auto* body = reinterpret_cast<const std::uint8_t*>(record.body.data());
  const auto at_body = static_cast<std::size_t>(body - bytes.data());
  const std::span new_body{copy.data() + at_body, record.body.size()};
  std::fill(new_body.begin(), new_body.end(), std::uint8_t{0});
  store_big_endian(copy.data() + record_at::body_crc, masked_crc32(new_body));
  store_big_endian(copy.data() + record_at::sys_flag,
                   record.sys_flag & ~(sys_flag::compressed | sys_flag::compression_mask));
  store_big_endian(copy.data() + record_at::born_time, lost_born_time);
  if (has_checksum(bytes, record)) write_checksum(copy, check_record(copy).record);
  return copy;
}

/// Eight bytes and nothing behind them.
bool was_blank(std::span<const std::uint8_t> bytes) {
  const auto is_written = [](std::uint8_t byte) { return byte != 0; };
  const auto head = bytes.first(std::min<std::size_t>(bytes.size(), blank_bytes));
  const auto rest = bytes.subspan(head.size());
  return std::any_of(head.begin(), head.end(), is_written)
         && std::none_of(rest.begin(), rest.end(), is_written);
}

std::vector<std::uint8_t> placeholder(std::size_t size, std::string_view topic,
                                      const record_stamp& stamp, std::int32_t flags) {
  const std::string body(size - record_fixed_bytes_v1 - topic.size(), '\0');
  draft d;
  d.topic = topic;
  d.body = body;
  d.born_timestamp = lost_born_time;
  std::vector<std::uint8_t> bytes;
  encode_draft(bytes, d);
  stamp_record(bytes, stamp);
  store_big_endian(bytes.data() + record_at::sys_flag, flags);
  write_checksum(bytes, check_record(bytes).record);
  return bytes;
}

/// A rolled back message: no broker shows it to anybody.
std::vector<std::uint8_t> nameless_record(std::size_t size, log_position at,
                                          wall_time_ms store_time) {
  return placeholder(size, nameless_topic, {{0}, {0}, at, store_time, 0x7F000001, 0},
                     sys_flag::transaction_rollback);
}

} // namespace

mended_bytes mend(std::span<const std::uint8_t> damaged, const log_gap& gap, bool ends_segment,
                  wall_time_ms store_time) {
  const auto framed = check_record(damaged, body_check::header);
  if (is_record_at(framed, gap.begin) && framed.size == gap.bytes())
    return {mended_as::lost_message, without_body(damaged, framed.record), name_of(framed.record)};
  if (auto whole = restored_record(damaged, gap.begin); !whole.empty()) {
    auto name = name_of(check_record(whole).record);
    return {mended_as::whole, std::move(whole), std::move(name)};
  }
  std::vector<std::uint8_t> bytes;
  auto left = damaged.size() - (ends_segment ? blank_bytes : 0);
  if (left >= least_bytes && !(ends_segment && was_blank(damaged)))
    bytes = nameless_record(left, gap.begin, store_time);
  const auto what = bytes.empty() ? mended_as::blank : mended_as::lost_bytes;
  if (!ends_segment) return {what, std::move(bytes), ""};
  const auto at_blank = bytes.size();
  bytes.resize(damaged.size());
  write_blank(std::span{bytes}.subspan(at_blank),
              static_cast<std::int32_t>(damaged.size() - at_blank));
  return {what, std::move(bytes), ""};
}

mended_bytes mend_record(std::span<const std::uint8_t> damaged, log_position at,
                         const local_queue& queue, queue_offset offset, wall_time_ms store_time) {
  auto mended = mend(damaged, {at, at + std::ssize(damaged)}, false, store_time);
  if (mended.what != mended_as::lost_bytes) return mended;
  auto bytes = placeholder(damaged.size(), queue.topic.value,
                           {queue.id, offset, at, store_time, 0x7F000001, 0}, 0);
  auto name = name_of(check_record(bytes).record);
  return {mended_as::lost_message, std::move(bytes), std::move(name)};
}

} // namespace cafmq
