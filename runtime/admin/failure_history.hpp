#pragma once

#include <vector>

#include "runtime/admin/cluster_questions.hpp"

namespace cafmq::administration {

/// Retries and dead letters of the group that were stored until this time may be deleted or
/// expired. 0: none is. Throws `refused`.
wall_time_ms failures_lost_until(const cluster_questions& cluster,
                                 const std::vector<broker_info>& masters, const group_name& group);

} // namespace cafmq::administration
