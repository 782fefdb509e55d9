#pragma once

#include "runtime/testing/scenario/judge/judgement.hpp"

namespace cafmq::scenario {

/// Checks of what is stored, whether or not it was consumed:
/// - In a long-running scenario, each confirmed message stays readable at its offset for its
///   retention. The queues are looked at before each skip of time, and at the end.
/// - In a strict one, a compacted topic, read from the start or by key on any replica, equals a map
///   to which the confirmed sends were applied.
std::vector<verdict> storage_verdicts(const story& of, const chronicle& run);

} // namespace cafmq::scenario
