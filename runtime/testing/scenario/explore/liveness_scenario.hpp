#pragma once

#include <cstdint>

#include "runtime/testing/scenario/story.hpp"

namespace cafmq::scenario {

/// The recommended deployment with its default timeouts, under a steady load. One machine gets a
/// fault that stays, often just after another machine's fault has ended.
story invent_liveness(std::uint64_t seed);

} // namespace cafmq::scenario
