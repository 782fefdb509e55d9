#pragma once

#include <string>

#include "messages/client_software.hpp"
#include "messages/handles/typed_handle.hpp"
#include "messages/message_carrier.hpp"
#include "messages/replication_status.hpp"
#include "messages/tunnel.hpp"

namespace cafmq {

/// The tunnel host to its broker, which from then on passes it the requests about its clients,
/// and sends it `role_changed`.
struct accept_tunnels {};

struct role_changed {
  broker_duty role = broker_duty::joining;
  std::string master; ///< the address of the master that a slave follows
};

using tunnel_host_handle =
  typed_handle<tunnel_opened(open_tunnel), forwarding_status(get_forwarding_status),
               void(announce_client), client_software_list(get_client_software),
               void(role_changed)>;

/// The broker's end of a tunnel, and the other end.
using tunnel_handle =
  typed_handle<tunnel_opened(open_tunnel), void(tunnel_input), void(close_tunnel)>;
using tunnel_peer_handle = typed_handle<void(tunnel_output)>;

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::accept_tunnels)
CAFMQ_LOCAL_MESSAGE(cafmq::role_changed)
