#pragma once

#include "actors/broker/protocol/store_handles.hpp"
#include "actors/support/ports.hpp"

namespace caf {
class actor_system;
}

namespace cafmq {

/// Starts the actor that waits for the disk in the commit log's stead.
flusher_handle spawn_flusher(caf::actor_system& system, placement where);
/// The same under another name, for the queues and the index.
flusher_handle spawn_checkpointer(caf::actor_system& system, placement where);

} // namespace cafmq
