#pragma once

#include <caf/actor_system.hpp>
#include <functional>
#include <string>

#include "actors/client/remoting/remote_line.hpp"
#include "messages/connector.hpp"

namespace cafmq::remote {

/// Opens a connection. Response: `line_dialed`.
struct dial_line {
  std::string address;
};
struct line_dialed {
  line_maker line;
};

/// The transport: TCP in a real client, the simulated network in a scenario.
using dialer_handle = typed_handle<line_dialed(dial_line)>;

struct remoting_connector_parts {
  client_id client;
  credentials who;
  /// Called for each connection, so that a blocking dialer does not delay the others.
  std::function<dialer_handle()> dialer;
  routing routes = routing::extended;
  caf::execution_unit* home = nullptr; ///< of the brokers' proxies; null: the scheduler's workers
};

/// Connects a client to servers that speak the remoting protocol, and owns their proxies.
///
/// It passes the routes that the client polls to all broker proxies. So consumers rebalance by the
/// last known routes, also while no name server is reachable.
connector_handle spawn_remoting_connector(caf::actor_system& system,
                                          remoting_connector_parts parts);

} // namespace cafmq::remote

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(cafmq::remote::dial_line)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(cafmq::remote::line_dialed)
