#pragma once

#include <cstdint>

#include "runtime/testing/scenario/story.hpp"

namespace cafmq::scenario {

/// A strict scenario in which a master takes a change that it cannot confirm, loses it in a
/// failover, and later becomes the master again.
story invent_truncation(std::uint64_t seed);

/// To settle, the simulator skips the longest wait, and nothing would be left to compare.
void shorten_waits(story& of);

/// With senders that take that long, and without the steps that make no sense.
story ending_at(story made, std::chrono::milliseconds at);

} // namespace cafmq::scenario
