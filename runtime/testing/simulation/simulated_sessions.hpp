#pragma once

#include <caf/actor_system.hpp>

#include "actors/gateway/remoting/broker_session_actor.hpp"
#include "config/broker_config.hpp"

namespace cafmq::simulation {

/// Creates the gateway sessions of a simulated broker. They do not authenticate clients.
gateway::session_maker broker_sessions(caf::actor_system& system, const broker_handle& broker,
                                       const broker_config& config, const wall_clock& clock);

gateway::session_maker name_server_sessions(caf::actor_system& system,
                                            const name_server_handle& name_server);

} // namespace cafmq::simulation
