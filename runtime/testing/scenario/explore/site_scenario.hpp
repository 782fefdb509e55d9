#pragma once

#include <cstdint>

#include "runtime/testing/scenario/story.hpp"

namespace cafmq::scenario {

/// A crossing or a long-running scenario with a standby site, which is promoted while drains, lanes
/// and changes of queues are under way: as planned, or by force after the loss of the first site.
story invent_sites(std::uint64_t seed);

} // namespace cafmq::scenario
