#pragma once

#include <vector>

#include "config/settings.hpp"
#include "runtime/admin/reports/checkup.hpp"

namespace cafmq::program {

// The items of the checklist for production that a program can check. They are notes, because each
// can be a deliberate choice. Nodes that only their own machine can reach get none.

/// `is_clock_synchronized`: as the kernel of the node's machine says.
std::vector<symptom> review_for_production(const settings& node, bool is_clock_synchronized);
/// By the settings of the running replicas. It also reports differences in retention and
/// durability.
std::vector<symptom> review_for_production(const cluster_report& cluster);

} // namespace cafmq::program
