#pragma once

#include <caf/actor_system.hpp>

#include "actors/client/remoting/remote_line.hpp"

namespace cafmq::remote {

/// Stands for a name server that speaks RocketMQ's protocol, and ends with its connection. Clients
/// ask it for routes now and then, and it polls by itself while a master is missing. `routes` gets
/// each of them too.
name_server_handle spawn_remote_name_server(caf::actor_system& system, const line_maker& line,
                                            credentials who, const route_listener& routes);

} // namespace cafmq::remote
