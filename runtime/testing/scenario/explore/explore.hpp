#pragma once

#include <cstdint>
#include <functional>

#include "runtime/testing/scenario/play.hpp"

namespace cafmq::scenario {

/// A random cluster with random clients and faults; one seed, one story.
story invent(std::uint64_t seed);

/// Makes a story that fails smaller for as long as `fails` says that it still does: fewer steps,
/// clients, brokers, topics and messages, and less time. Calls it `tries_max` times at most.
story shrink(story failing, const std::function<bool(const story&)>& fails, int tries_max = 500);

} // namespace cafmq::scenario
