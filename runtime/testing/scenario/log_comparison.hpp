#pragma once

#include <string>

#include "actors/broker/store/store_directory.hpp"

namespace cafmq::scenario {

/// Where the log on the disk of a slave differs from its master's, in a sentence; empty: nowhere.
/// What only one of them still has at its beginning does not count: retention deletes whole files.
std::string log_difference(store_directory& master, store_directory& slave);

} // namespace cafmq::scenario
