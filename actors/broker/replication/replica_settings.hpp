#pragma once

#include <cstdint>

#include "config/replication_config.hpp"

namespace cafmq {

struct broker_config;

/// For the actors that send and fetch the log.
struct replica_settings : replication_config {
  std::int64_t segment_bytes = 0;
};

replica_settings replica_settings_of(const broker_config& config);

} // namespace cafmq
