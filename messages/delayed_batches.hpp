#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "messages/ids.hpp"

namespace cafmq {

// Delayed messages share a `send_batch` if they wait in the same queue, and if the broker adds the
// same number of bytes to each record. The one `send_receipt` then gives the offset and the log
// position of each.

/// Where a message waits: its delay level, from 1 on, or one of the constants below.
using delay_class = std::int16_t;
inline constexpr delay_class not_delayed = 0;
inline constexpr delay_class timer_class = -1; ///< it has a delivery time of its own
inline constexpr delay_class already_due = -2; ///< that time has passed, so it is sent alone

delay_class delay_class_of(std::string_view properties, wall_time_ms now);

/// How many bytes longer than its draft each stored record of a delayed batch is; the result can be
/// negative. `own` is the queue that the batch was sent to. 0: the first draft is not delayed.
std::int64_t record_growth(std::span<const std::uint8_t> drafts, queue_id own, wall_time_ms now);

} // namespace cafmq
