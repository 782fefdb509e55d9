#pragma once

#include "actors/security/user_store.hpp"
#include "config/broker_config.hpp"
#include "runtime/storage/metadata_directory.hpp"

namespace cafmq {

/// Where the users of a broker are. Without a store directory they stay in memory.
gateway::user_sources user_sources_of(const broker_config& config,
                                      file_repair repair = file_repair::allowed);

} // namespace cafmq
