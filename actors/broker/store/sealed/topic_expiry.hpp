#pragma once

#include <chrono>
#include <cstddef>

#include "actors/broker/store/clock_jumps.hpp"
#include "actors/broker/store/sealed/pending_rules.hpp"
#include "actors/broker/store/store_contents.hpp"

namespace cafmq {

// Retention per topic. All topics share the segments of the log, so a topic's messages expire by
// moving the start of its queues. Those that outlive their segment are retained
// (carry_forward.hpp).

struct age_limit {
  const clock_jumps& clock;
  wall_time_ms now = 0;
  std::chrono::milliseconds retention{0};
};

/// The first message of a queue that is younger than the limit; its end if there is none.
queue_offset first_younger(const store_contents& contents, const stored_queue& queue,
                           const age_limit& limit);

/// Where a queue begins for consumers. Any thread may call it.
queue_offset first_kept(const stored_queue& queue);

/// Moves the start of a queue to where its retention has it now. The segments before `log_begin`
/// are deleted. Returns how many records it has read.
std::size_t move_start(const store_contents& contents, stored_queue& queue, log_position log_begin,
                       const consumer_positions& consumers, const clock_jumps& clock,
                       wall_time_ms now);

} // namespace cafmq
