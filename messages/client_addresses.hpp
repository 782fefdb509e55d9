#pragma once

#include <map>
#include <string>

#include "messages/admin/cluster_info.hpp"
#include "messages/wire.hpp"

// Native routes name a replica by its node address. Behind NAT or a port mapping, clients dial
// another one.

namespace cafmq {

/// Response: `client_addresses`.
struct get_client_addresses {
  bool with_cluster = false;
};
CAFMQ_WIRE(get_client_addresses)

struct mapped_replica {
  std::string client_address;
  std::string process; ///< CAF's node id, by which a client knows that it has reached this replica
};
CAFMQ_WIRE(mapped_replica)

struct client_addresses {
  /// By node address. Only registered replicas whose two addresses differ.
  std::map<std::string, mapped_replica> replicas{};
  cluster_info cluster{}; ///< if requested; with node addresses

  std::string address_for(const std::string& node_address) const {
    const auto found = replicas.find(node_address);
    return found == replicas.end() ? node_address : found->second.client_address;
  }

  std::vector<broker_route> applied_to(std::vector<broker_route> brokers) const {
    for (auto& broker : brokers)
      for (auto& [id, address] : broker.addresses)
        address = address_for(address);
    return brokers;
  }
};
CAFMQ_WIRE(client_addresses)

} // namespace cafmq
