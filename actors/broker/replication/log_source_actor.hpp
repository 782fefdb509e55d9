#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "actors/broker/protocol/metadata_store_handle.hpp"
#include "actors/broker/protocol/replication_handles.hpp"
#include "actors/broker/protocol/store_handles.hpp"
#include "actors/broker/replication/replica_settings.hpp"
#include "actors/broker/store/store_view.hpp"
#include "actors/support/live_config.hpp"

namespace caf {
class actor_system;
class execution_unit;
} // namespace caf

namespace cafmq {

struct log_source_parts {
  std::shared_ptr<const store_view> view;
  commit_log_handle commit_log;
  cold_reader_handle cold_reader;              ///< reads what may have to come from the disk
  metadata_store_handle metadata_store;        ///< remembers who copies
  std::map<std::int64_t, std::string> members; ///< that copied the log before, by their ids
  caf::execution_unit* home = nullptr;         ///< where it runs; null: on the scheduler's workers
  config_follower live{};
};

/// Starts the actor that lets other members of the broker's name copy its log. What they ask for
/// says what they have, so their requests are their acknowledgements: it tells the commit log how
/// far the copies are, by the rule that the duty keeper has set (`require_copies`).
log_source_handle spawn_log_source(caf::actor_system& system, const replica_settings& config,
                                   log_source_parts parts);

} // namespace cafmq
