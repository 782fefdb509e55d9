#pragma once

#include <functional>
#include <string>
#include <vector>

#include "runtime/testing/scenario/chronicle.hpp"
#include "runtime/testing/simulation/simulated_cluster.hpp"

namespace cafmq::scenario {

/// Adds `key_taken` and `key_lost` to the audit of a run that has ended at `now`, from the logs of
/// the masters and from the records that were removed or destroyed before.
void note_taken_keys(simulation::simulated_cluster& cluster, const story& of,
                     const std::function<std::string(const std::string&)>& master_of,
                     story_time now, std::vector<audit_entry>& audit);

} // namespace cafmq::scenario
