#pragma once

#include <caf/actor.hpp>
#include <cstdint>
#include <functional>
#include <vector>

#include "actors/support/ports.hpp"
#include "messages/codec/metadata_json.hpp"
#include "messages/handles.hpp"

namespace caf {
class actor_system;
}

namespace cafmq {

struct timer_parts {
  delay_host_handle broker;
  wall_clock clock;
  std::function<topic_deletions()> deletions;
  /// The codes of the waiting messages' units from an offset on, some at a time; none: the end.
  std::function<std::vector<std::int64_t>(queue_offset from)> codes;
  std::function<queue_offset()> end;             ///< behind the last message that waits here
  std::function<queue_offset()> newest_mark_end; ///< behind the last mark in the log
  queue_offset former_end; ///< where the queue of waiting messages ended before this broker led
  wall_time_ms newest_stored = 0;      ///< when the last message was stored before this broker led
  std::size_t batch_bytes_max = 0;     ///< what the log surely takes at once
  std::function<queue_offset()> begin; ///< the first waiting message that has not expired
};

/// Starts the actor that brings messages to their queues which have a delivery time of their own.
/// It lives while its broker is a master. It knows when each is due, and reads it from the log only
/// then. It wants `level_used` with `timer_level` when the first one comes.
caf::actor spawn_timer(caf::actor_system& system, timer_parts parts);

} // namespace cafmq
