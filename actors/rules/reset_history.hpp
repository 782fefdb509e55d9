#pragma once

#include <optional>
#include <vector>

#include "messages/group_settings.hpp"
#include "messages/queue_position.hpp"

// What starts and resets have done to the messages of a group. An offset alone does not say whether
// the messages before it were delivered, nor how often.

namespace cafmq {

/// A group has started or was reset in a queue.
struct offset_jump {
  local_queue queue;
  queue_offset from;
  queue_offset to;
  wall_time_ms at = 0;
  bool is_reset = false;
  std::vector<finished_range> popped{}; ///< what pops had finished from `from` on
};

/// The record is bounded, and says until when it has forgotten.
void add_jump(observed_consumers& observed, const offset_jump& jump);

/// The topic was deleted.
void forget_jumps(observed_consumers& observed, const topic_name& topic);

/// Of one stored message. A pass is the way of the group's offset from a start or a reset onwards.
struct pass_history {
  /// When the group was last reset to this message or before it; 0: never.
  wall_time_ms replayed_at = 0;
  bool is_skipped = false; ///< in that pass
  /// When the last of the passes began that had finished it before a reset; 0 for the first pass.
  std::optional<wall_time_ms> finished_in{};
  /// A pass that began by then may have skipped it; 0: all skips are known.
  wall_time_ms skips_unknown_until = 0;
  /// A later pass than `finished_in` may have finished it before a reset, until then; 0: none has.
  wall_time_ms unknown_until = 0;
};

/// `stored`: the store time of the message.
pass_history passes_of(const observed_consumers& observed, const queue_position& message,
                       wall_time_ms stored);

} // namespace cafmq
