#pragma once

#include <caf/actor_system.hpp>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "actors/gateway/broker_port_actor.hpp"
#include "actors/gateway/client_registry.hpp"
#include "actors/gateway/remoting/client_link.hpp"
#include "actors/gateway/remoting/forwarding_state.hpp"
#include "actors/gateway/remoting/send_translation.hpp"
#include "actors/security/access_keeper_actor.hpp"
#include "actors/support/ports.hpp"

namespace cafmq::gateway {

struct broker_session_parts {
  client_connection client;
  gateway_host_handle broker;
  session_facts facts;
  wall_clock clock;
  unique_key_source keys; ///< for messages without a key of their own
  std::shared_ptr<client_registry> clients = std::make_shared<client_registry>();
  std::optional<access_keeper> access{}; ///< nothing: the broker has no users
  caf::execution_unit* home = nullptr;
  controller_access controllers{};
  /// Null: the broker has no controllers, and forwards nothing.
  std::shared_ptr<forwarding_state> forwarding{};
  client_place place{}; ///< for the master, when it forwards
  /// Counts bytes as read from the log, while its result lives; may be null.
  std::function<std::shared_ptr<void>(std::size_t)> charge_output{};
  std::shared_ptr<const memory_budget> memory{}; ///< that `place.memory` belongs to; may be null
};

/// Serves one RocketMQ client at a broker: it asks the broker in the client's place, and is the
/// client's member of its groups. It ends with `client`.
client_session spawn_broker_session(caf::actor_system& system, broker_session_parts parts);

/// The requests that a session serves, ascending.
std::vector<remoting::request_code> served_request_codes();

} // namespace cafmq::gateway
