#pragma once

#include <map>
#include <string>
#include <vector>

#include "runtime/testing/scenario/chronicle.hpp"
#include "runtime/testing/simulation/simulated_cluster.hpp"

namespace cafmq::scenario {

/// For the audit, before a topic's retention changes: up to where the messages of each queue have
/// expired and have also left the master's log. Without a tier, no replica needs to keep them.
std::vector<audit_entry> expired_with_segments(simulation::simulated_cluster& cluster,
                                               const std::string& master, const std::string& topic);

/// Rebuilds queues, topics and groups from the log of each replica and learner of a quiet broker
/// name, and adds to `result.copies` where that replica would serve something else.
void compare_with_logs(simulation::simulated_cluster& cluster, const story& of,
                       const std::string& master,
                       std::map<std::string, log_position> expired_by_masters, last_look& result);

} // namespace cafmq::scenario
