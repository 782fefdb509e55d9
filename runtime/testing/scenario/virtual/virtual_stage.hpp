#pragma once

#include <cstdint>
#include <memory>

#include "runtime/testing/scenario/stage.hpp"

namespace cafmq::scenario {

/// A whole cluster with its clients in this thread, on virtual time. One seed gives one history,
/// and `trace` is its number.
std::unique_ptr<stage> make_virtual_stage(std::uint64_t seed);

} // namespace cafmq::scenario
