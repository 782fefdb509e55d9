#pragma once

#include <caf/actor_system.hpp>
#include <string>

#include "actors/gateway/remoting/client_link.hpp"
#include "messages/connector.hpp"

namespace cafmq::gateway {

struct controller_session_parts {
  client_connection client;
  controller_handle controller;
  connector_handle connector; ///< to the master, which checks the user of a switchover
  caf::execution_unit* home = nullptr;
  client_place place{};
  std::string address{}; ///< of a controller that has no peers to name it
};

/// Serves mqadmin at a controller. Like routes, replicas and masters can be read without a user. It
/// ends with `client`.
client_session spawn_controller_session(caf::actor_system& system, controller_session_parts parts);

} // namespace cafmq::gateway
