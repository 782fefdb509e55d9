#pragma once

#include <string>

#include "runtime/testing/scenario/chronicle.hpp"
#include "runtime/testing/simulation/simulated_cluster.hpp"

namespace cafmq::scenario {

/// Rebuilds queues, topics and groups from the log of each replica and learner of a quiet broker
/// name, and adds to `result.copies` where that replica would serve something else.
void compare_with_logs(simulation::simulated_cluster& cluster, const story& of,
                       const std::string& master, last_look& result);

} // namespace cafmq::scenario
