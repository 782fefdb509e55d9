#pragma once

#include "actors/broker/producer_group/producer_group_settings.hpp"
#include "actors/broker/protocol/group_handles.hpp"

namespace caf {
class actor_system;
}

namespace cafmq {

/// Starts the producer group `group` of a broker: who lives in it.
producer_group_handle spawn_producer_group(caf::actor_system& system,
                                           const producer_group_settings& settings,
                                           const group_name& group);

} // namespace cafmq
