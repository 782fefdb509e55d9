#pragma once

#include <caf/error.hpp>
#include <cstdint>

#include "actors/broker/store/store_directory.hpp"
#include "actors/support/ports.hpp"

namespace cafmq::scenario {

// What a story does to the log on a broker's disk. Errors: io_error, and invalid_parameter for a
// log that has too little in it.

/// The last `bytes` of the log were never written; 0: its last message is torn at any byte. The
/// caller stops the broker first.
caf::error tear_log(store_directory& disk, std::int64_t bytes, const random_source& random);

/// Flips a bit in the bodies of `count` messages of the log.
caf::error damage_log(store_directory& disk, std::int64_t count, const random_source& random);

} // namespace cafmq::scenario
