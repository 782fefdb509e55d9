#pragma once

#include "runtime/testing/scenario/judge/judgement.hpp"

namespace cafmq::scenario {

/// Checks of what is stored, whether or not it was consumed:
/// - The bucket of a tier holds what its catalogs list.
/// - In a strict scenario, a compacted topic, read from the start or by key on any replica, equals
/// a map
///   to which the confirmed sends were applied.
std::vector<verdict> storage_verdicts(const story& of, const chronicle& run);

} // namespace cafmq::scenario
