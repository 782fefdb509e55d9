#pragma once

#include "runtime/testing/scenario/judge/judgement.hpp"

namespace cafmq::scenario {

/// Checks of strict scenarios, where no fault may destroy a confirmed message:
/// - With a tier, each stays readable at its offset for the total retention.
/// - A compacted topic, read from the start or by key on any replica, equals a map to which the
/// confirmed sends were applied.
std::vector<verdict> storage_verdicts(const story& of, const chronicle& run);

} // namespace cafmq::scenario
