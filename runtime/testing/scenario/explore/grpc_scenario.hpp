#pragma once

#include <cstdint>

#include "runtime/testing/scenario/story.hpp"

namespace cafmq::scenario {

/// gRPC clients and remoting pops on several broker names, mostly with message groups. No fault
/// destroys a confirmed record.
story invent_grpc(std::uint64_t seed);
/// The same as a strict scenario. Its topic is more often plain, and may have priorities.
story invent_strict_grpc(std::uint64_t seed);

} // namespace cafmq::scenario
