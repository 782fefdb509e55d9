#pragma once

#include "actors/broker/protocol/lag_messages.hpp"
#include "actors/broker/protocol/local_broker_handle.hpp"
#include "actors/broker/protocol/store_handles.hpp"
#include "actors/support/ports.hpp"

namespace caf {
class actor_system;
}

namespace cafmq {

struct lag_monitor_parts {
  local_broker_handle broker; ///< monitored
  cold_reader_handle cold_reader;
  lag_sources sources; ///< without `topic`
  wall_clock clock;
};

/// Starts the actor that serves all observers of a broker's groups, on the scheduler's workers. It
/// keeps what each group has published, and its last lag. It does nothing while nobody looks.
lag_monitor_handle spawn_lag_monitor(caf::actor_system& system, lag_monitor_parts parts);

} // namespace cafmq
