#include "actors/broker/store/log/log_reader.hpp"

#include <algorithm>
#include <span>
#include <string>

#include "actors/broker/store/log/record_verification.hpp"
#include "messages/codec/crc32.hpp"
#include "messages/codec/record.hpp"

namespace cafmq {

namespace {

/// Enough to tell two logs apart, and read at once.
constexpr std::int64_t compared_bytes_max = 64 * 1024;

/// A power cut damages the last part only, which was not on disk yet.
constexpr std::int64_t doubtful_bytes_max = 256LL * 1024 * 1024;

/// Of records that another member has asked for, to mend its log.
constexpr std::int64_t healing_bytes_max = 1024 * 1024;

/// Where the epoch at `index` ends in a log.
log_position epoch_end(const log_extent& log, std::size_t index) {
  return index + 1 < log.epochs.size() ? std::min(log.epochs[index + 1].start, log.end) : log.end;
}

/// The bytes from `at` to the end of their file, or of what can be copied.
segmented_log::reading copyable(const store_contents& contents, log_position at) {
  auto reading = contents.log.read(at);
  const auto left = contents.copy_end.load(std::memory_order_acquire) - at.value;
  const auto size =
    std::min<std::int64_t>(std::ssize(reading.bytes), std::max<std::int64_t>(left, 0));
  reading.bytes = reading.bytes.first(static_cast<std::size_t>(size));
  return reading;
}

bool is_blank_at(const store_contents& contents, const checked_record& one, log_position at) {
  const auto segment = contents.opened_with.mapped_file_size_commit_log;
  return one.kind == record_kind::blank && one.size == segment - at.value % segment;
}

/// The end of the whole records that `bytes`, which stand at `from`, begin with.
std::size_t sound_part(const store_contents& contents, std::span<const std::uint8_t> bytes,
                       log_position from, std::int64_t bytes_max) {
  std::size_t size = 0;
  while (size < bytes.size()) {
    const auto at = from + static_cast<std::int64_t>(size);
    if (contents.damage.covers(at)) break;
    const auto checked = check_record(bytes.subspan(size), body_check::crc);
    if (!is_record_at(checked, at)) break;
    if (size > 0 && static_cast<std::int64_t>(size) + checked.size > bytes_max) break;
    size += static_cast<std::size_t>(checked.size);
  }
  return size;
}

/// The damaged bytes that `bytes` begin with: up to where the log goes on soundly.
log_gap gap_at(const store_contents& contents, std::span<const std::uint8_t> bytes,
               log_position from) {
  const auto end = from + std::ssize(bytes);
  for (const auto& gap : contents.damage.all())
    if (gap.begin <= from && from < gap.end) return {from, std::min(end, gap.end)};
  if (check_record(bytes).kind == record_kind::blank) return {from, end}; // with a wrong size
  const readable_log log{[&](log_position at) { return copyable(contents, at).bytes; }, from, end,
                         std::ssize(bytes)};
  return {from, log_behind(log, from).value_or(end)};
}

byte_block copy_of(std::span<const std::uint8_t> bytes) {
  return byte_block{{bytes.begin(), bytes.end()}};
}

} // namespace

log_extent extent_of(const store_contents& contents) {
  log_extent result{contents.log.read_begin(),
                    {contents.copy_end.load(std::memory_order_acquire)},
                    contents.epochs.all()};
  result.has_messages = contents.has_messages();
  for (const auto& gap : contents.damage.all())
    if (gap.begin < result.end && result.end - gap.begin <= doubtful_bytes_max)
      result.doubtful_bytes = std::max(result.doubtful_bytes, result.end - gap.begin);
  result.doubtful_bytes =
    std::max(result.doubtful_bytes, result.end.value - contents.doubtful_from.load());
  return result;
}

log_position common_end(const log_extent& one, const log_extent& other) {
  for (auto i = one.epochs.size(); i-- > 0;) {
    if (one.epochs[i].start > one.end) continue; // the copy has not got that far
    const auto same = std::find(other.epochs.begin(), other.epochs.end(), one.epochs[i]);
    if (same == other.epochs.end() || same->start > other.end) continue;
    const auto index = static_cast<std::size_t>(same - other.epochs.begin());
    return std::min(epoch_end(one, i), epoch_end(other, index));
  }
  return {-1};
}

std::uint32_t crc_before(const store_contents& contents, log_position end, std::int32_t bytes) {
  const auto reading = contents.log.read(end + -bytes);
  if (std::ssize(reading.bytes) < bytes) return 0;
  return crc32(reading.bytes.first(static_cast<std::size_t>(bytes)));
}

std::int32_t sound_before(const store_contents& contents, log_position end, std::int32_t bytes) {
  const auto from = end + -bytes;
  const auto reading = contents.log.read(from);
  if (std::ssize(reading.bytes) < bytes) return 0;
  const readable_log log{[&](log_position at) {
                           return at < end ? reading.bytes.first(static_cast<std::size_t>(bytes))
                                               .subspan(static_cast<std::size_t>(at - from))
                                           : std::span<const std::uint8_t>{};
                         },
                         from, end, bytes};
  auto start = from;
  for (auto at = from; at < end;) {
    const auto checked = check_record(log.written(at), body_check::crc);
    if (checked.kind == record_kind::blank) { // it ends the file, and nothing verifies the rest
      const auto rest = log.written(at).subspan(blank_bytes);
      const bool is_plain = std::ranges::all_of(rest, [](std::uint8_t one) { return one == 0; });
      if (!is_plain || !is_blank_at(contents, checked, at)) return 0;
      break;
    }
    const bool is_sound = is_record_at(checked, at) && !contents.damage.covers(at);
    if (is_sound) {
      at = at + checked.size;
      continue;
    }
    // A copy may end within a record of this log: then it is none, and its CRC will tell.
    const auto whole = check_record(contents.log.read(at).bytes);
    if (is_record_at(whole, at) && at + whole.size > end) break;
    const auto next = log_behind(log, at).value_or(end);
    if (at > from) contents.damage.add({at, next}); // else the first record may begin before
    start = at = next;
  }
  return static_cast<std::int32_t>(end - start);
}

followed_log compare(const store_contents& contents, const log_extent& with) {
  followed_log result;
  result.log = extent_of(contents);
  result.common_end = common_end(result.log, with);
  const auto first = std::max(result.log.begin, with.begin);
  if (result.common_end > first) {
    // Within one file, so that both can read it as one piece.
    const auto segment = contents.opened_with.mapped_file_size_commit_log;
    const auto in_file = (result.common_end.value - 1) % segment + 1;
    result.common_bytes =
      sound_before(contents, result.common_end,
                   static_cast<std::int32_t>(
                     std::min({compared_bytes_max, in_file, result.common_end - first})));
    result.common_crc = crc_before(contents, result.common_end, result.common_bytes);
  }
  for (const auto& queue : contents.queues.all())
    if (const auto start = queue->units.min(); start.value > 0)
      result.queue_starts.push_back({queue->name, start, {}});
  for (const auto& [topic, log_end] : contents.deletions.shared().log_ends)
    result.deletions.push_back({{topic}, log_end});
  return result;
}

caf::expected<log_piece> read_log(const store_contents& contents, log_position from,
                                  std::int32_t bytes_max) {
  log_piece piece;
  piece.from = from;
  piece.end = {contents.copy_end.load(std::memory_order_acquire)};
  piece.confirmed = {contents.log_end.load(std::memory_order_acquire)};
  if (from < contents.log.read_begin())
    return make_error(errc::message_not_found, "the log begins at position "
                                                 + std::to_string(contents.log.read_begin().value)
                                                 + ", after " + std::to_string(from.value));
  if (from >= piece.end) return piece;
  const auto reading = copyable(contents, from);
  const auto end = contents.batches.end_of_read(from, from + bytes_max);
  auto size = sound_part(contents, reading.bytes, from, static_cast<std::int32_t>(end - from));
  if (size == 0) {
    const auto blank = check_record(reading.bytes);
    if (is_blank_at(contents, blank, from) && !contents.damage.covers(from)) {
      size = blank_bytes;
    } else {
      piece.is_damaged = true;
      const auto gap = gap_at(contents, reading.bytes, from);
      contents.damage.add(gap);
      size = static_cast<std::size_t>(gap.bytes());
    }
  }
  piece.bytes = copy_of(reading.bytes.first(size));
  return piece;
}

caf::expected<log_piece> read_records(const store_contents& contents, log_position begin,
                                      log_position end) {
  const auto log_begin = contents.log.read_begin();
  if (auto kept = contents.sealed.retained.snapshot()->between(begin, std::min(end, log_begin), 1);
      !kept.empty()) {
    const auto at = check_record(kept).record.position;
    return log_piece{at, byte_block{std::move(kept)}, {contents.copy_end.load()}, {}, false, {}};
  }
  auto from = std::max(begin, log_begin);
  for (const auto& gap : contents.damage.all())
    if (gap.begin <= from && from < gap.end) from = gap.end;
  if (from < end) {
    const auto there = copyable(contents, from).bytes;
    const auto bytes = there.first(std::min(there.size(), static_cast<std::size_t>(end - from)));
    auto size = sound_part(contents, bytes, from, healing_bytes_max);
    if (is_blank_at(contents, check_record(bytes), from)) size = blank_bytes;
    if (size > 0)
      return log_piece{from, copy_of(bytes.first(size)), {contents.copy_end.load()}, {}, false, {}};
  }
  return make_error(errc::message_not_found, "this log has no intact message from position "
                                               + std::to_string(begin.value) + " to "
                                               + std::to_string(end.value));
}

bool is_sound_at(const store_contents& contents, log_position position) {
  const auto reading = copyable(contents, position);
  const auto one = check_record(reading.bytes, body_check::crc);
  return is_blank_at(contents, one, position) || is_record_at(one, position);
}

log_position
for_each_logged(const store_contents& contents, log_position from, log_position end,
                body_check check,
                const std::function<bool(std::span<const std::uint8_t>, const record_view&)>& visit,
                const std::function<void(const log_gap&)>& found) {
  while ((from = std::max(from, contents.log.read_begin())) < end) {
    const auto reading = copyable(contents, from);
    if (reading.bytes.empty() && from >= contents.log.read_begin()) return end; // it was truncated
    for (auto bytes = reading.bytes; !bytes.empty() && from < end;) {
      const auto one = check_record(bytes, check);
      const bool is_known = contents.damage.covers(from);
      std::int64_t size = one.size;
      if (!is_known && is_record_at(one, from)) {
        if (!visit(bytes, one.record)) return from;
      } else if (is_known || !is_blank_at(contents, one, from)) {
        const auto gap = gap_at(contents, bytes, from);
        if (!is_known) found(gap);
        size = gap.bytes();
      }
      from = from + size;
      bytes = bytes.subspan(std::min(bytes.size(), static_cast<std::size_t>(size)));
    }
  }
  return from;
}

} // namespace cafmq
