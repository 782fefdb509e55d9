#pragma once

#include <optional>

#include "runtime/admin/reports/checkup.hpp"

namespace cafmq {

/// A note if switchovers could spread the masters more evenly. Pinned masters count as movable.
std::optional<symptom> examine_master_spread(const cluster_report& cluster);

} // namespace cafmq
