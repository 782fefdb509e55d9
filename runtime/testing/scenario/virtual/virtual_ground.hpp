#pragma once

#include <cstdint>
#include <memory>

#include "runtime/testing/scenario/test_ground.hpp"

namespace cafmq::scenario {

/// A test cluster on virtual time, in this thread.
std::unique_ptr<test_ground> make_virtual_ground(std::uint64_t seed);

} // namespace cafmq::scenario
