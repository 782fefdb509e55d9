#pragma once

#include "runtime/testing/simulation/faulty_directory.hpp"

namespace cafmq::test {

using simulation::faulty_directory;

} // namespace cafmq::test
