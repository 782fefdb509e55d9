#pragma once

#include <caf/error.hpp>

#include "actors/broker/store/store_directory.hpp"

namespace cafmq {

/// Call it before reading any other file of a store: those of an unfinished restore can fail any
/// check, and must not be repaired. Error: store_corrupt.
caf::error check_restore_finished(const store_directory& directory);

} // namespace cafmq
