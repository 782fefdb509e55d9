#pragma once

#include <optional>

#include "messages/codec/metadata_records.hpp"

namespace cafmq {

// In the log, the offsets of a reset look like any commit. So the cut table has a row with the time
// of each group's last reset in a topic, by which a reconciliation finds a truncated one.

inline constexpr queue_id reset_record_queue{-2};

inline checked_reader reset_record(const group_name& group, const topic_name& topic,
                                   wall_time_ms time) {
  return {group, {topic, reset_record_queue}, {}, false, time};
}

/// nullopt: the row is of another kind.
inline std::optional<wall_time_ms> reset_time_of(const checked_reader& row) {
  return row.queue.id == reset_record_queue ? std::optional{row.cut_epoch} : std::nullopt;
}

} // namespace cafmq
