#pragma once

#include <cstdint>

#include "runtime/testing/scenario/story.hpp"

namespace cafmq::scenario {

/// A strict scenario in which a master takes a change that it cannot confirm, loses it in a
/// failover, and later becomes the master again.
story invent_truncation(std::uint64_t seed);

} // namespace cafmq::scenario
