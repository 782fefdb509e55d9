#pragma once

#include "actors/broker/replication/duty_keeper_actor.hpp"

namespace cafmq {

/// Starts the keeper of a broker with controllers (`controllerAddr`): they decide who is the master
/// of its name, and it obeys.
duty_keeper_handle spawn_controlled_keeper(caf::actor_system& system, const broker_config& config,
                                           duty_keeper_parts parts);

} // namespace cafmq
