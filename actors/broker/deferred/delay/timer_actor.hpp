#pragma once

#include <caf/actor.hpp>
#include <cstdint>
#include <functional>

#include "actors/broker/deferred/delay/scheduled_counter.hpp"
#include "actors/broker/protocol/local_broker_handle.hpp"
#include "actors/support/ports.hpp"
#include "messages/codec/metadata_json.hpp"

namespace caf {
class actor_system;
}

namespace cafmq {

struct timer_parts {
  local_broker_handle broker;
  wall_clock clock;
  std::function<topic_deletions()> deletions;
  /// As `store_view::codes`, for the waiting messages.
  using code_visitor = std::function<void(queue_offset, std::int64_t code)>;
  std::function<queue_offset(queue_offset from, const code_visitor&)> codes;
  std::function<queue_offset()> end;             ///< behind the last message that waits here
  std::function<queue_offset()> newest_mark_end; ///< behind the last mark in the log
  queue_offset former_end; ///< where the queue of waiting messages ended before this broker led
  wall_time_ms newest_stored = 0;  ///< when the last message was stored before this broker led
  std::size_t batch_bytes_max = 0; ///< what the log surely takes at once
  /// Is told when the earliest undelivered message is due; 0: there is none.
  std::function<void(wall_time_ms)> report_due;
  /// As `store_view::end_before`, for the waiting messages.
  std::function<queue_offset(log_position)> end_before;
  bool moves = false;                            ///< `delivery_mode::moving`
  scheduled_counter::record_reader read_records; ///< of the waiting messages
  std::function<queue_offset()> readable_end;    ///< `end`, without those that wait for replicas
};

/// Starts the actor that brings messages to their queues which have a delivery time of their own.
/// It lives while its broker is a master. It knows when each is due, and reads it from the log only
/// then. It wants `level_used` with `timer_level` when the first one comes.
caf::actor spawn_timer(caf::actor_system& system, timer_parts parts);

} // namespace cafmq
