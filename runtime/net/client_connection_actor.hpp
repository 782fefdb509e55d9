#pragma once

#include <caf/io/network/multiplexer.hpp>
#include <memory>
#include <mutex>

#include "messages/message_carrier.hpp"
#include "runtime/net/client_port.hpp"
#include "runtime/net/refusal_log.hpp"

namespace cafmq {

/// A reminder to a connection: has its client said anything?
struct look_at_client {};

/// To a connection: the server stops. To the acceptor: the connections have had their time.
struct stop_serving {};

/// To a connection: its client belongs to the other site now.
struct site_moved {};

/// What the connections of a port share.
struct client_terms {
  std::shared_ptr<tls_terms> tls;
  gateway::session_maker make;
  grpc_session_maker make_grpc;
  std::mutex making; ///< the makers may have state
  refusal_log refusals;
  std::shared_ptr<gateway::memory_budget> memory;
  site_port sites;
};
using client_terms_ptr = std::shared_ptr<client_terms>;

/// Carries the bytes of one remoting or gRPC client to its session and back. It owns `socket`.
caf::actor spawn_connection(caf::io::network::multiplexer& loop, int socket,
                            const client_terms_ptr& terms);

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::look_at_client)
CAFMQ_LOCAL_MESSAGE(cafmq::site_moved)
CAFMQ_LOCAL_MESSAGE(cafmq::stop_serving)
