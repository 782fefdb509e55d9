#pragma once

#include <vector>

#include "messages/name_server.hpp"

namespace cafmq {

/// Asked by tools. Answer: `cluster_info`.
struct get_cluster_info {};
CAFMQ_INSPECT_EMPTY(get_cluster_info)

/// All live brokers and the others, sorted by cluster and broker name.
struct cluster_info {
  std::vector<broker_route> brokers;
  std::vector<missing_broker> missing{};
  /// Slaves that have said goodbye. Nobody misses them, but they may have messages that their
  /// master has lost.
  std::vector<missing_broker> stopped_slaves{};
};
CAFMQ_INSPECT(cluster_info, brokers, missing, stopped_slaves)

} // namespace cafmq
