#pragma once

#include <cstdint>

#include "runtime/testing/scenario/story.hpp"

namespace cafmq::scenario {

/// A strict scenario with the default flush, role and quorum. All machines lose power at once, or
/// one returns with flipped bits, a cut file, or an older copy of its store or controller's state.
story invent_durability(std::uint64_t seed);

} // namespace cafmq::scenario
