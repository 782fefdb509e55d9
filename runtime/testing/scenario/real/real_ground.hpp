#pragma once

#include <memory>
#include <string>

#include "runtime/testing/scenario/test_ground.hpp"

namespace cafmq::scenario {

/// A test cluster of real processes on this machine; its clients run in threads of this one.
/// `program`: cafmq; empty: the one in PATH.
std::unique_ptr<test_ground> make_real_ground(const std::string& program);

} // namespace cafmq::scenario
