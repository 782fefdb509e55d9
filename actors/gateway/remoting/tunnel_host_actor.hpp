#pragma once

#include <caf/actor_system.hpp>
#include <memory>
#include <string>
#include <vector>

#include "actors/gateway/client_registry.hpp"
#include "actors/gateway/remoting/client_link.hpp"
#include "actors/gateway/remoting/forwarding_state.hpp"
#include "messages/connector.hpp"
#include "messages/errors.hpp"
#include "messages/handles/gateway_host.hpp"

namespace cafmq::gateway {

struct tunnel_host_parts {
  gateway_host_handle broker;
  broker_name name;
  std::string address;
  connector_handle connector;
  std::vector<std::string> client_settings; ///< as `terms_of` reads them
  session_maker sessions;
  std::shared_ptr<forwarding_state> forwarding{}; ///< null: nothing is forwarded
  caf::execution_unit* home = nullptr;
  std::shared_ptr<memory_budget> memory = std::make_shared<memory_budget>();
  std::shared_ptr<client_registry> clients = std::make_shared<client_registry>();
  /// New tunnels go to these in turn; empty: to `home`.
  std::vector<caf::execution_unit*> tunnel_homes{};
};

/// Gives each tunnel to this broker a session, and closes all tunnels when the broker stops serving
/// groups. It also tells the forwarders of this broker's sessions where the master is, and serves
/// the requests of client_software.hpp. Call it before any session is made. It ends with the
/// broker.
void spawn_tunnel_host(caf::actor_system& system, tunnel_host_parts parts);

} // namespace cafmq::gateway
