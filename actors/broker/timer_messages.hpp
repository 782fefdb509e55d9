#pragma once

#include "messages/ids.hpp"
#include "messages/message_carrier.hpp"
#include "messages/scheduled.hpp"

namespace cafmq {

/// To the timers. Response: `delayed_count`, with 0 if the timer at this offset is known to be
/// delivered or moved, else 1.
struct count_timer {
  queue_offset offset;
};

/// To the timers or the delay levels, as the cursor says. Response: `scheduled_page`.
struct search_scheduled {
  list_scheduled wanted;
  std::int32_t indexed_max = 0; ///< messages that a key query returns; 0: there is no key index
};

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::search_scheduled)
CAFMQ_LOCAL_MESSAGE(cafmq::count_timer)
