#pragma once

#include <string>
#include <vector>

#include "runtime/admin/admin.hpp"
#include "runtime/cli/local_cluster/local_cluster.hpp"

namespace cafmq::program {

/// Restarts the nodes of a folder one after the other, and each only when the one before is in step
/// again: slaves before their masters. Where controllers decide, a master first hands over to a
/// slave. Ends at the first node that does not come back. Throws as `local_cluster::nodes_of`.
std::vector<local_cluster::node_result> restart_in_turn(local_cluster& cluster,
                                                        const std::string& folder);

/// Official clients use a former master until their next route poll. Without any, it does not wait.
void await_new_routes(admin& cluster, const broker_info& broker);

} // namespace cafmq::program
