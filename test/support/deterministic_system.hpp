#pragma once

#include "runtime/testing/simulation/deterministic_system.hpp"

namespace cafmq::test {

using simulation::deterministic_system;
using simulation::errand;
using simulation::pending;
using simulation::probe;

} // namespace cafmq::test
