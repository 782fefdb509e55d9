#pragma once

#include <algorithm>
#include <cstdint>

#include "messages/ids.hpp"
#include "messages/message.hpp"
#include "messages/wire.hpp"

namespace cafmq {

struct group_queue {
  local_queue queue;
  client_id owner; ///< empty: nobody
  queue_offset committed;
  queue_offset max;
  queue_offset min;
  wall_time_ms waiting_since = 0; ///< when the oldest unconsumed message was stored; 0: none waits
  std::int64_t unmoved_ms = 0;    ///< since the offset moved last, while messages wait

  queue_offset given{};         ///< behind what was read for a member last
  wall_time_ms ready_since = 0; ///< when the message at `first_ready` was stored; 0: unknown

  /// The oldest message that is not consumed yet; `max` when there is none.
  queue_offset first_waiting() const { return std::min(std::max(committed, min), max); }
  std::int64_t lag() const { return max - first_waiting(); }
  /// The oldest message that no member has got yet; `max` when there is none.
  queue_offset first_ready() const { return std::clamp(given, first_waiting(), max); }
  bool is_locked = false; ///< by an orderly consumer
  /// Of `lag()`: the messages that are finished, or that the group's subscriptions or lanes
  /// exclude.
  std::int64_t excluded = 0;
};
CAFMQ_WIRE(group_queue)

} // namespace cafmq
