#pragma once

#include <vector>

#include "runtime/admin/reports/checkup.hpp"
#include "runtime/client/client.hpp"

namespace cafmq {

/// Finds the replicas that respond, but not at their address for clients. A native client hides
/// that, because it falls back to the address for nodes.
std::vector<symptom> check_client_addresses(const client& link, const cluster_report& report);

} // namespace cafmq
