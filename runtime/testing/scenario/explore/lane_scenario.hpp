#pragma once

#include <cstdint>

#include "runtime/testing/scenario/story.hpp"

namespace cafmq::scenario {

/// A scenario of the family grpc in which lanes are opened, changed and closed.
story invent_lanes(std::uint64_t seed);

/// A strict scenario that draws the kinds of consumer, the features of the read path and the
/// events independently of each other.
story invent_crossing(std::uint64_t seed);

} // namespace cafmq::scenario
