#pragma once

#include <caf/actor_system.hpp>
#include <string>

#include "actors/client/remoting/remote_line.hpp"
#include "messages/handles/name_server.hpp"

namespace cafmq::remote {

/// The connector to the proxy of a name server: the connection to a broker has begun or ended.
struct broker_connection_changed {
  std::string address;
  bool is_open = false;
};
using connection_listener = typed_handle<void(broker_connection_changed)>;

/// Stands for a name server that speaks RocketMQ's protocol, and ends with its connection. Clients
/// ask it for routes now and then, and it polls by itself while a master is missing or when the
/// server announces a change. `routes` gets each of them too.
name_server_handle spawn_remote_name_server(caf::actor_system& system, const line_maker& line,
                                            credentials who, const route_listener& routes,
                                            routing mode);

} // namespace cafmq::remote

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(cafmq::remote::broker_connection_changed)
