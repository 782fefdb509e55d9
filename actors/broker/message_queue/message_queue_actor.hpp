#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "actors/broker/message_queue/pull_readers_actor.hpp"
#include "actors/broker/shared/load.hpp"

namespace caf {
class actor_system;
}

namespace cafmq {

/// What a queue of a broker is built from.
struct message_queue_parts {
  local_queue queue;
  /// Answers a pull of this queue from the store, as if it could not wait; nullopt where that would
  /// read from a disk, which is the cold reader's part. Called where the actor runs.
  std::function<std::optional<pulled_messages>(const local_pull&)> read;
  commit_log_handle commit_log;
  cold_reader_handle cold_reader;
  std::shared_ptr<broker_counters> counters;
  caf::execution_unit* home = nullptr; ///< where it runs; null: on the scheduler's workers
  wall_time_ms topic_created = 0;      ///< which topic of this name it belongs to; 0: unknown
  /// They read what there is to read; null: the queue does that itself.
  std::shared_ptr<const pull_readers> readers{};
  std::function<queue_offset()> shown_max{}; ///< with `readers`: behind the last visible message
};

/// Starts a queue: pulls are read from the store, and wait here when there is nothing to read yet.
/// Sends do not pass it. It asks the commit log for
/// `queue_advanced` by itself. Answers say which life of the queue their offsets belong to, and a
/// pull that brings an offset of an earlier life learns where to go on (history_changed). An exit
/// message ends it and answers the waiting pulls with service_not_available.
///
/// A waiting pull whose client died is not noticed; it costs one read in vain, and goes at its
/// deadline, at the latest after longPollingMaxMs. To monitor each sender would cost two messages
/// across nodes a pull.
message_queue_handle spawn_message_queue(caf::actor_system& system, std::size_t waiting_pulls_max,
                                         message_queue_parts parts);

} // namespace cafmq
