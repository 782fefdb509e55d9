#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "runtime/testing/scenario/chronicle.hpp"
#include "runtime/testing/simulation/simulated_cluster.hpp"

namespace cafmq::scenario {

/// Where the queues of the masters begin.
std::vector<audit_entry> first_offsets(simulation::simulated_cluster& cluster, const story& of);

/// Adds to `result.compacted`, if the scenario has a compacted topic.
void read_compacted(simulation::simulated_cluster& cluster, const story& of,
                    const std::string& replica, last_look& result);

std::set<std::string> groups_in(const story& of);

/// The running consumers that may have messages behind their group's committed offset,
/// because another one has taken over their queue or their pop.
std::vector<std::string> holders_of_old_messages(simulation::simulated_cluster& cluster,
                                                 const story& of, const std::string& group);

/// The committed offsets that all replicas of a broker name have; none unless all answer at once.
std::map<local_queue, queue_offset> replicated_offsets(simulation::simulated_cluster& cluster,
                                                       const story& of, const std::string& broker,
                                                       const std::string& group);

/// A slave shows a message once it has learned that it is confirmed, which can take a heartbeat.
/// Names a slave that will be read and shows less of a compacted topic than `master`; else empty.
std::string unshown_keys(simulation::simulated_cluster& cluster, const story& of,
                         const std::string& master);

/// Whether the other site has taken over. Until the old one hears that, it goes on with its own
/// elections and offsets.
bool has_missed_move(simulation::simulated_cluster& cluster, const story& of,
                     const std::string& master);

} // namespace cafmq::scenario
