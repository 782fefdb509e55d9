#pragma once

#include <functional>
#include <string>
#include <vector>

#include "runtime/admin/changes/change_plan.hpp"
#include "runtime/cli/local_cluster/local_cluster.hpp"

namespace cafmq::program {

/// The plan restarts the nodes of a folder one after the other, and each only when the one before
/// is in step again: slaves before their masters. Where controllers decide, a master first hands
/// over to a slave. Ends at the first node that does not come back. Throws as
/// `local_cluster::nodes_of`. `describe` gives a result the words for these nodes. `cluster` must
/// outlive the plan.
planned_change plan_local_restart(
  local_cluster& cluster, const std::string& folder,
  const std::function<change_result(const std::vector<local_cluster::node_result>&)>& describe);

} // namespace cafmq::program
