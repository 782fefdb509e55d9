#pragma once

#include <caf/actor.hpp>
#include <caf/actor_system.hpp>
#include <cstdint>
#include <memory>
#include <string>

#include "actors/gateway/remoting/client_link.hpp"
#include "runtime/net/shared_port.hpp"
#include "runtime/net/tls_session.hpp"

namespace cafmq {

/// What holds at all ports of a node.
struct port_terms {
  std::shared_ptr<tls_terms> tls;
  link_rule link;
};

/// Serves RocketMQ's own clients at the port of a node's native link.
struct client_port {
  caf::actor acceptor; ///< its end closes all connections
  socket_taker take;   ///< for `publish`
};

/// `make` runs in the thread of the sockets.
client_port make_client_port(caf::actor_system& system, std::shared_ptr<tls_terms> tls,
                             gateway::session_maker make);

/// Serves the same clients at another port, too. Error: io_error.
caf::error open_more(const client_port& port, const std::string& bind_address,
                     std::uint16_t number);

} // namespace cafmq
