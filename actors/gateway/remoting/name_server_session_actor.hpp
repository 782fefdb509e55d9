#pragma once

#include <caf/actor_system.hpp>
#include <string>

#include "actors/gateway/remoting/client_link.hpp"
#include "messages/handles/name_server.hpp"

namespace cafmq::gateway {

struct name_server_session_parts {
  client_connection client;
  local_name_server_handle name_server;
  caf::execution_unit* home = nullptr;
  client_place place{};
  std::string proxy_address{}; ///< that routes name for all brokers; empty: their own
};

/// Serves one RocketMQ client at a name server. It ends with `client`.
client_session spawn_name_server_session(caf::actor_system& system,
                                         name_server_session_parts parts);

} // namespace cafmq::gateway
