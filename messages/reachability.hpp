#pragma once

#include <string>
#include <vector>

#include "messages/ids.hpp"
#include "messages/wire.hpp"

// How a name server finds out whether it can serve clients as well as the other name servers.

namespace cafmq {

/// A name server to each registered replica, twice a second. Response: `replica_probed`.
struct probe_replica {
  bool gets_responses = false; ///< to the earlier ones, so the link works in both directions
};
CAFMQ_WIRE(probe_replica)

struct replica_probed {
  bool is_serving = false;               ///< a master with a lease, or a slave that acts for one
  std::vector<std::string> name_servers; ///< all that it registers with
};
CAFMQ_WIRE(replica_probed)

/// A broker name with a serving replica that responds to a name server.
struct reached_broker {
  broker_name broker;
  bool has_master = false;     ///< else an acting slave serves it
  bool lists_receiver = false; ///< it also registers with the receiver of the message

  bool operator==(const reached_broker&) const = default;
};
CAFMQ_WIRE(reached_broker)

/// A name server to the others, twice a second. Response: `reach_reported`.
struct report_reach {
  std::vector<reached_broker> brokers; ///< sorted
};
CAFMQ_WIRE(report_reach)

struct reach_reported {
  std::string obstacle{}; ///< as in `name_server_status`
};
CAFMQ_WIRE(reach_reported)

/// Asked by clients, probes and tools. Response: `name_server_status`.
struct get_name_server_status {};
CAFMQ_WIRE(get_name_server_status)

/// A name server that the brokers register with, as another one sees it.
struct name_server_peer {
  std::string address;
  bool responds = false;
  std::string obstacle{};
};
CAFMQ_WIRE(name_server_peer)

struct name_server_status {
  std::string obstacle{}; ///< why clients should use another name server; empty: it is ready
  std::vector<std::string> silent_replicas{}; ///< addresses that are registered and do not respond
  std::vector<name_server_peer> peers{};      ///< with itself; empty: it is alone
};
CAFMQ_WIRE(name_server_status)

} // namespace cafmq
