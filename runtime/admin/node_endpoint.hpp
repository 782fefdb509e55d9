#pragma once

#include <string>

#include "actors/client/remoting/broker_endpoint.hpp"
#include "runtime/admin/cluster_questions.hpp"

namespace cafmq {

/// What to dial for the very node at `address`. A standby passes other remoting connections on to
/// the active site.
inline std::string node_endpoint(const cluster_questions& cluster, const std::string& address) {
  const bool is_native = cluster.config().protocol == client_protocol::native;
  return is_native ? address : remote::direct_endpoint(address);
}

} // namespace cafmq
