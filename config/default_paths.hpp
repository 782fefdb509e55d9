#pragma once

#include "config/settings.hpp"

namespace cafmq {

/// Gives each role that has no path one in the folder `cafmq-data` of the working directory, unless
/// `node.inMemory` is set. The port tells the nodes of one machine apart.
settings with_default_paths(settings values);

} // namespace cafmq
