#pragma once

#include <memory>

#include "actors/broker/protocol/store_handles.hpp"
#include "actors/broker/store/store_view.hpp"

namespace caf {
class actor_system;
}

namespace cafmq {

struct light_queues_parts {
  std::shared_ptr<const store_view> view;
  commit_log_handle commit_log;
  cold_reader_handle cold_reader;
  std::int32_t waiting_max = 0;        ///< pulls in all light queues together
  caf::execution_unit* home = nullptr; ///< where it runs; null: on the scheduler's workers
};

/// Starts the one actor that is the queue actor of all light queues. It holds the pulls that wait;
/// the cold reader reads. An exit message answers them with service_not_available.
message_queue_handle spawn_light_queues(caf::actor_system& system, light_queues_parts parts);

} // namespace cafmq
