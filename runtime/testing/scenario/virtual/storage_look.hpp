#pragma once

#include "runtime/testing/scenario/chronicle.hpp"
#include "runtime/testing/simulation/simulated_cluster.hpp"

namespace cafmq::scenario {

/// Where the queues of the masters begin; nothing without a tier.
std::vector<audit_entry> first_offsets(simulation::simulated_cluster& cluster, const story& of);

/// Adds to `result.compacted`, if the scenario has a compacted topic.
void read_compacted(simulation::simulated_cluster& cluster, const story& of,
                    const std::string& replica, last_look& result);

} // namespace cafmq::scenario
