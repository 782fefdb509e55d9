#pragma once

#include "messages/ids.hpp"
#include "messages/message_carrier.hpp"

namespace cafmq {

/// To the timers. Response: `delayed_count`, with 0 if the timer at this offset is known to be
/// delivered or moved, else 1.
struct count_timer {
  queue_offset offset;
};

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::count_timer)
