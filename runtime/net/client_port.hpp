#pragma once

#include <caf/actor.hpp>
#include <caf/actor_system.hpp>
#include <cstdint>
#include <memory>
#include <string>

#include "actors/gateway/caller.hpp"
#include "actors/gateway/remoting/client_link.hpp"
#include "actors/support/site_forwarding.hpp"
#include "runtime/net/shared_port.hpp"
#include "runtime/net/site_greeting.hpp"
#include "runtime/net/tls_session.hpp"

namespace cafmq {

class site_dialer;

/// What holds at all ports of a node.
struct port_terms {
  std::shared_ptr<tls_terms> tls;
  link_rule link;
  /// What clients must use, as lines of `broker_settings`: proxies demand the same.
  std::vector<std::string> client_settings{};
  std::shared_ptr<site_dialer> other_site{};
};

/// What a client port does for a cluster with two sites.
struct site_port {
  gateway::session_maker make_follower{}; ///< null: the other site is refused here
  gateway::session_maker make_proxy{};    ///< for clients of its proxy ports; null: as for others
  std::shared_ptr<site_forwarding> forwarding{}; ///< null: no client is passed on
  site_greeting::purpose forwarded_as = site_greeting::purpose::client;
  std::shared_ptr<site_dialer> dialer{};
};

/// Serves RocketMQ's own clients at the port of a node's native link.
struct client_port {
  caf::actor acceptor; ///< its end closes all connections
  socket_taker take;   ///< for `publish`
};

/// Makes the session of a gRPC connection, which refuses all calls if it is given a reason.
using grpc_session_maker = std::function<gateway::client_session(
  const gateway::client_connection&, const gateway::client_place&, gateway::client_transport,
  const std::string& refusal)>;

/// A new connection goes to the client loop that has the fewest of this port. The makers run there,
/// one call at a time, so `home_at_sockets` puts a session beside its connection. What sessions
/// share must be thread-safe. Without `make_grpc` the port is for remoting only.
client_port make_client_port(caf::actor_system& system, std::shared_ptr<tls_terms> tls,
                             gateway::session_maker make, grpc_session_maker make_grpc = {},
                             site_port sites = {});

/// Serves the same clients at another port, too. Error: io_error.
caf::error open_more(const client_port& port, const std::string& bind_address,
                     std::uint16_t number);

} // namespace cafmq
