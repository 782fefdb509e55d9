#include "actors/broker/store/log/log_gaps.hpp"

#include <algorithm>
#include <cstring>
#include <string_view>

#include "actors/broker/store/log/record_verification.hpp"
#include "actors/broker/store/log/unit_record.hpp"
#include "messages/codec/big_endian.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/record_checksum.hpp"

namespace cafmq {

namespace {

/// Names the further queues that a record stands in, at other offsets than its own.
constexpr std::string_view multi_dispatch = "INNER_MULTI_DISPATCH";
constexpr std::size_t magic_bytes = 4;

/// Where the body ends by the header of a record at `at`, whatever follows the header. nullopt:
/// `bytes` do not begin with one.
std::optional<std::int64_t> stated_body_end(std::span<const std::uint8_t> bytes, log_position at) {
  constexpr std::size_t body_with_ipv4 = 88, more_with_ipv6 = 12;
  if (bytes.size() < body_with_ipv4 + 2 * more_with_ipv6) return std::nullopt;
  const auto magic = load_big_endian<std::int32_t>(bytes.data() + record_at::magic);
  if ((magic != record_magic_v1 && magic != record_magic_v2)
      || load_big_endian<std::int64_t>(bytes.data() + record_at::position) != at.value)
    return std::nullopt;
  const auto flags = load_big_endian<std::int32_t>(bytes.data() + record_at::sys_flag);
  auto body = body_with_ipv4;
  for (const auto host : {sys_flag::born_host_v6, sys_flag::store_host_v6})
    if ((flags & host) != 0) body += more_with_ipv6;
  return static_cast<std::int64_t>(body) + load_big_endian<std::int32_t>(bytes.data() + body - 4);
}

/// Flips the one bit outside the body that keeps the record from matching its checksums.
bool undo_header_flip(std::span<std::uint8_t> bytes, log_position at) {
  constexpr std::size_t head_bytes_max = 112, tail_bytes_max = 2'048;
  const auto is_whole = [&](body_check check) {
    const auto one = check_record(bytes, check);
    return one.kind == record_kind::valid && one.size == std::ssize(bytes)
           && one.record.position == at && has_checksum(bytes, one.record);
  };
  if (is_whole(body_check::header)) return false;
  for (std::size_t i = 0; i < bytes.size(); ++i) {
    if (i == head_bytes_max) i = std::max(i, bytes.size() - std::min(bytes.size(), tail_bytes_max));
    for (unsigned bit = 1; bit <= UINT8_MAX; bit *= 2) {
      bytes[i] = static_cast<std::uint8_t>(bytes[i] ^ bit);
      if (is_whole(body_check::header) && is_whole(body_check::crc)) return true;
      bytes[i] = static_cast<std::uint8_t>(bytes[i] ^ bit);
    }
  }
  return false;
}

/// A clock that is set back a little must not make sound records look old.
constexpr wall_time_ms clock_error_max = 1'000;

/// Finds the magic of a record or blank in `bytes` and calls `accepts` with the place where that
/// begins, until it says yes.
template <class Accepts>
std::optional<std::size_t> find_magic(std::span<const std::uint8_t> bytes, std::int32_t magic,
                                      Accepts accepts) {
  std::uint8_t wanted[magic_bytes];
  store_big_endian(wanted, magic);
  for (auto from = record_at::magic; from < bytes.size();) {
    const auto* hit = static_cast<const std::uint8_t*>(
      ::memmem(bytes.data() + from, bytes.size() - from, wanted, magic_bytes));
    if (hit == nullptr) return std::nullopt;
    const auto start = static_cast<std::size_t>(hit - bytes.data()) - record_at::magic;
    if (accepts(start)) return start;
    from = start + record_at::magic + 1;
  }
  return std::nullopt;
}

/// Looks for the rest of a log behind a place where no sound record begins.
class log_search {
public:
  log_search(const readable_log& log, wall_time_ms newest) : log_(log), newest_(newest) {}

  /// Behind a record whose frame is sound, the next one begins where the first one's size says.
  std::optional<log_position> behind_frame(log_position at) const {
    const auto framed = check_record(log_.written(at));
    if (!is_record_at(framed, at)) return std::nullopt;
    const auto next = at + framed.size;
    const bool is_blank = check_record(log_.written(next)).kind == record_kind::blank;
    return is_sound(is_blank ? log_.next_segment(next) : next) ? std::optional{next} : std::nullopt;
  }

  std::optional<log_position> behind(log_position at) const {
    for (auto from = at + own_bytes(at); from < log_.end; from = log_.next_segment(from)) {
      if (is_sound(from)) return from;
      const auto bytes = log_.written(from);
      if (auto found = record_in(bytes, from)) return found;
      if (is_sound(log_.next_segment(from))) return end_of_segment(bytes, from);
    }
    return std::nullopt;
  }

private:
  /// L17: how many bytes certainly belong to the unsound record at `at`. They are not searched,
  /// because its sender may have made them look like a record. One of its lengths may be what is
  /// corrupt, so the shorter extent counts.
  std::int64_t own_bytes(log_position at) const {
    const auto bytes = log_.written(at);
    if (const auto framed = check_record(bytes); framed.kind == record_kind::valid)
      return framed.record.position == at ? framed.size : 1;
    const auto body_end = stated_body_end(bytes, at);
    if (!body_end) return 1;
    return std::clamp<std::int64_t>(std::min<std::int64_t>(*body_end, record_size(bytes)), 1,
                                    log_.next_segment(at) - at);
  }

  bool is_sound(log_position at) const { return is_sound(log_.written(at), at); }
  bool is_sound(std::span<const std::uint8_t> bytes, log_position at) const {
    const auto checked = check_record(bytes, body_check::crc);
    return is_record_at(checked, at) && checked.record.store_timestamp + clock_error_max >= newest_;
  }

  /// The first sound record in `bytes`, which stand at `from`.
  std::optional<log_position> record_in(std::span<const std::uint8_t> bytes,
                                        log_position from) const {
    const auto find = [&](std::span<const std::uint8_t> part, std::int32_t magic) {
      return find_magic(part, magic, [&](std::size_t start) {
        return is_sound(bytes.subspan(start), from + static_cast<std::int64_t>(start));
      });
    };
    auto found = find(bytes, record_magic_v1);
    // The other kind only where it would come before.
    const auto rest = found ? bytes.first(*found + record_at::magic) : bytes;
    if (auto other = find(rest, record_magic_v2)) found = other;
    if (!found) return std::nullopt;
    return from + static_cast<std::int64_t>(*found);
  }

  /// The blank that ends the segment of `from`, and states how much is left of it; without one the
  /// next segment.
  log_position end_of_segment(std::span<const std::uint8_t> bytes, log_position from) const {
    const auto left = log_.next_segment(from) - from;
    const auto found = find_magic(bytes, blank_magic, [&](std::size_t start) {
      return record_size(bytes.subspan(start)) == left - static_cast<std::int64_t>(start);
    });
    return found ? from + static_cast<std::int64_t>(*found) : log_.next_segment(from);
  }

  const readable_log& log_;
  const wall_time_ms newest_;
};

} // namespace

std::optional<log_position> log_behind(const readable_log& log, log_position at,
                                       wall_time_ms newest) {
  const log_search search{log, newest};
  const auto next = search.behind_frame(at);
  return next ? next : search.behind(at);
}

std::vector<std::uint8_t> restored_record(std::span<const std::uint8_t> bytes, log_position at) {
  if (bytes.size() < record_fixed_bytes_v1) return {};
  std::vector<std::uint8_t> copy{bytes.begin(), bytes.end()};
  if (undo_header_flip(copy, at)) return copy;
  store_big_endian(copy.data(), static_cast<std::int32_t>(copy.size()));
  store_big_endian(copy.data() + record_at::position, at.value);
  for (auto magic : {record_magic_v1, record_magic_v2}) {
    store_big_endian(copy.data() + record_at::magic, magic);
    const auto checked = check_record(copy, body_check::crc);
    // An empty body has no CRC that would vouch for anything.
    if (checked.kind == record_kind::valid && !checked.record.body.empty()) return copy;
  }
  return {};
}

bool is_record_of(const queue_unit& unit, const local_queue& queue, queue_offset offset,
                  std::span<const std::uint8_t> bytes, body_check check) {
  return is_record_of(unit, queue, offset, check_record(bytes, check));
}

bool is_record_of(const queue_unit& unit, const local_queue& queue, queue_offset offset,
                  const checked_record& checked) {
  const auto& record = checked.record;
  if (checked.kind != record_kind::valid || checked.size != unit.size
      || record.position != unit.position || record.born_timestamp == lost_born_time)
    return false;
  if (record.queue == queue.id && record.topic == queue.topic.value) return record.offset == offset;
  return find_property(record.properties, multi_dispatch).find(queue.topic.value)
         != std::string_view::npos;
}

bool is_damaged_record(const queue_unit& unit, std::span<const std::uint8_t> bytes) {
  if (unit.size <= 0 || bytes.size() < static_cast<std::size_t>(unit.size)) return false;
  const auto framed = check_record(bytes);
  if (is_record_at(framed, unit.position)) return !is_intact_at(bytes, unit.position);
  const auto behind = bytes.subspan(static_cast<std::size_t>(unit.size));
  return check_record(behind).kind == record_kind::blank
         || is_intact_at(behind, unit.position + unit.size);
}

} // namespace cafmq
