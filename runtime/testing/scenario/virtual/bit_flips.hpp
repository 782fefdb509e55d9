#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "actors/support/ports.hpp"
#include "runtime/testing/simulation/faulty_directory.hpp"
#include "runtime/testing/simulation/memory_files.hpp"

namespace cafmq::scenario {

/// Flips `count` bits anywhere in a store: each in another record or file, and half of them in the
/// log. Returns where, for people. The caller stops the broker first.
std::vector<std::string> flip_anywhere(simulation::faulty_directory& disk,
                                       simulation::memory_files& metadata, std::int64_t count,
                                       const random_source& random);

} // namespace cafmq::scenario
