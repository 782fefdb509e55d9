#pragma once

#include "runtime/testing/simulation/memory_files.hpp"

namespace cafmq::test {

using simulation::memory_files;

} // namespace cafmq::test
