#pragma once

#include <caf/actor_system.hpp>
#include <memory>

#include "actors/gateway/remoting/client_link.hpp"
#include "messages/connector.hpp"

// Both ends of the connection over which a site follows the other. It carries `get_site` and
// `learner_request` in remoting frames. The native link would give full control of the node.

namespace cafmq {

class site_dialer;

/// Its handles of name servers and brokers take only those two requests. The users of an address
/// share one while it responds. It ends when its connection has been silent for 10 s.
connector_handle spawn_site_connector(caf::actor_system& system,
                                      std::shared_ptr<site_dialer> dialer);

/// Serves such a connection for a name server or a broker. It ends with `client`.
gateway::client_session spawn_site_session(caf::actor_system& system,
                                           const gateway::client_connection& client,
                                           const name_server_handle& name_server,
                                           const broker_handle& broker);

} // namespace cafmq
