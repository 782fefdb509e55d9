#pragma once

#include <cstdint>

#include "runtime/testing/scenario/story.hpp"

namespace cafmq::scenario {

/// Producers of all kinds whose responses are lost or late, and outboxes that send their keys
/// again, while brokers fail, join and are drained. No fault destroys a confirmed record.
story invent_repeats(std::uint64_t seed);

/// In three seeds of 19, the first topic deduplicates and its producers send each key twice. Other
/// seeds, and scenarios that do not suit, are returned as they are.
story with_deduplication(story of, std::uint64_t seed);

} // namespace cafmq::scenario
