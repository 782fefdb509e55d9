#pragma once

#include <algorithm>
#include <chrono>

#include "config/store_config.hpp"

namespace cafmq {

/// How long a broker keeps a message that may move to its tier, unless the topic has its own time.
/// With a tier, fileReservedTime is only the time on the local disk, and may be 0. A replica that
/// was started without the location of its tier has only that value.
inline std::chrono::milliseconds retention_with_tier(const store_config& config) {
  if (config.tiered_store_file_path.empty()) return config.file_reserved_time;
  return std::max(config.file_reserved_time, config.tiered_store_file_reserved_time);
}

} // namespace cafmq
