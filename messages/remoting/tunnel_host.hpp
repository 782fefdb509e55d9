#pragma once

#include <string>

#include "messages/handles/typed_handle.hpp"
#include "messages/message_carrier.hpp"
#include "messages/replication.hpp"
#include "messages/tunnel.hpp"

namespace cafmq {

/// The tunnel host to its broker, which from then on passes it `open_tunnel` and the probe, and
/// sends it `role_changed`.
struct accept_tunnels {};

struct role_changed {
  broker_duty role = broker_duty::joining;
  std::string master; ///< the address of the master that a slave follows
};

using tunnel_host_handle =
  typed_handle<tunnel_opened(open_tunnel), access_answer(access_request), void(role_changed)>;

/// What a broker does for tunnels besides its published interface.
using tunnel_broker_handle =
  typed_handle<tunnel_opened(open_tunnel), access_answer(access_request), void(accept_tunnels)>;

/// The broker's end of a tunnel, and the other end.
using tunnel_handle =
  typed_handle<tunnel_opened(open_tunnel), void(tunnel_input), void(close_tunnel)>;
using tunnel_peer_handle = typed_handle<void(tunnel_output)>;

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::accept_tunnels)
CAFMQ_LOCAL_MESSAGE(cafmq::role_changed)
