#pragma once

#include "runtime/admin/reports/checkup.hpp"

namespace cafmq {

/// The oldest open transactions. It asks only if the report counts some.
std::vector<waiting_transaction> transactions_to_examine(admin& cluster,
                                                         const cluster_report& report);

/// The findings about consumer groups, and about transactions whose producer group is absent.
std::vector<symptom> examine_groups(const checked_cluster& cluster, wall_time_ms now);

} // namespace cafmq
