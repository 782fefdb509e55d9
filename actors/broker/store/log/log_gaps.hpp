#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <vector>

#include "actors/broker/store/indexes/consume_queue.hpp"
#include "messages/codec/record.hpp"
#include "messages/ids.hpp"
#include "messages/message.hpp"

namespace cafmq {

/// Bytes of the log that are no sound record although the log goes on behind them.
struct log_gap {
  log_position begin;
  log_position end;

  std::int64_t bytes() const { return end - begin; }
  bool operator==(const log_gap&) const = default;
};

/// Where the fields of a record stand that come before its hosts.
namespace record_at {
inline constexpr std::size_t magic = 4, body_crc = 8, queue_offset = 20, position = 28,
                             sys_flag = 36, born_time = 40;
}

/// The born time of a record that stands for lost messages (`mend`). No message that was sent has
/// it.
inline constexpr wall_time_ms lost_born_time = -1;

/// A log as those read it who look for what is left of it.
struct readable_log {
  /// The bytes from a position to the last one of its file that was written; empty where there is
  /// none.
  std::function<std::span<const std::uint8_t>(log_position)> written;
  log_position begin;
  log_position end; ///< behind the last file
  std::int64_t segment_bytes = 0;

  /// Where the file behind the one with `at` begins.
  log_position next_segment(log_position at) const {
    return at + (segment_bytes - (at - begin) % segment_bytes);
  }
};

/// Where the log goes on behind `at`, where no sound record begins: at the next record, or at the
/// blank before it that ends a segment. nullopt: nothing sound follows, so the log ends at `at`, in
/// a torn write at most. `newest`: store time of the record before; older ones behind it were cut
/// off once, and are no part of the log any more (Apache's broker leaves them there).
std::optional<log_position> log_behind(const readable_log& log, log_position at,
                                       wall_time_ms newest = 0);

/// What is left of the one record that filled `bytes`, which stand at `at`: its size, magic or
/// position is damaged, and its body is as its CRC says. The whole record again; empty when it is
/// not that.
std::vector<std::uint8_t> restored_record(std::span<const std::uint8_t> bytes, log_position at);

/// Whether the record that `bytes` begin with is the one that the unit at `offset` of `queue`
/// means. Without a check of the body it costs a look at a few fields: cheap enough for each
/// message that is pulled.
bool is_record_of(const queue_unit& unit, const local_queue& queue, queue_offset offset,
                  std::span<const std::uint8_t> bytes, body_check check);

/// Whether bytes that are not the unit's record have been that: either the frame still says so, or
/// what follows them is sound. Otherwise the unit may be what is wrong.
bool is_damaged_record(const queue_unit& unit, std::span<const std::uint8_t> bytes);

} // namespace cafmq
