#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "actors/broker/store/log/log_gaps.hpp"

namespace cafmq {

/// What the bytes of a damaged place became.
enum class mended_as : std::uint8_t {
  whole,        ///< the message again: only its size, magic or position was damaged
  lost_message, ///< a record in the message's place in its queue, with zeros for a body
  lost_bytes,   ///< a record that is in no queue: whose messages stood here is not known
  blank,        ///< the end of a segment, as it was
};

/// Sound bytes for a damaged place, as many as stood there, so that any broker of this format reads
/// on behind them. Records that stand for what was lost state `lost_born_time`, and are refused to
/// consumers as the damaged ones were.
struct mended_bytes {
  mended_as what = mended_as::lost_bytes;
  std::vector<std::uint8_t> bytes;
  std::string message; ///< which one it is, for people; empty when that is not known
};

/// `damaged`: the bytes of `gap`, which lies in one segment. `ends_segment`: it reaches to its end.
/// `store_time`: of the record before it.
mended_bytes mend(std::span<const std::uint8_t> damaged, const log_gap& gap, bool ends_segment,
                  wall_time_ms store_time);

/// The same for one record, whose queue and offset an index has kept.
mended_bytes mend_record(std::span<const std::uint8_t> damaged, log_position at,
                         const local_queue& queue, queue_offset offset, wall_time_ms store_time);

} // namespace cafmq
