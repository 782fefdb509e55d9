#pragma once

#include <caf/actor.hpp>
#include <memory>
#include <string>

#include "actors/broker/protocol/local_broker_handle.hpp"
#include "actors/broker/protocol/metadata_store_handle.hpp"
#include "actors/broker/protocol/replication_handles.hpp"
#include "actors/broker/protocol/store_handles.hpp"
#include "actors/broker/shared/load.hpp"
#include "actors/broker/shared/write_lease.hpp"
#include "actors/support/live_config.hpp"
#include "actors/support/ports.hpp"
#include "config/broker_config.hpp"
#include "messages/codec/metadata_json.hpp"
#include "messages/connector.hpp"

namespace caf {
class actor_system;
class execution_unit;
} // namespace caf

namespace cafmq {

/// What a duty keeper is built from, with controllers and without.
struct duty_keeper_parts {
  commit_log_handle commit_log;
  log_source_handle source;
  metadata_store_handle metadata_store;
  cold_reader_handle cold_reader;
  connector_handle connector;
  local_broker_handle host; ///< the front door
  std::string address;      ///< of this broker, as others reach it
  store_identity identity;
  std::shared_ptr<write_lease> lease;
  caf::execution_unit* home = nullptr; ///< of the log follower; null: on the scheduler's workers
  std::shared_ptr<broker_counters> counters{};
  config_follower live{};
  caf::actor clock_check{}; ///< null: the replicas do not compare their clocks
  /// With two sites: that in which this replica is active, and whether the other site has handed
  /// its whole log over to it.
  std::int64_t generation = 0;
  bool was_handed_over = false;
};

/// Starts the keeper of a broker without controllers: the id 0 is the master, the others are
/// slaves.
///
/// A master that starts asks its slaves first. It takes what they have and it lacks, and the
/// offsets of groups that went on there meanwhile. A slave follows the master that the name servers
/// name, and stands in for it for consumers while it is away.
duty_keeper_handle spawn_duty_keeper(caf::actor_system& system, const broker_config& config,
                                     duty_keeper_parts parts);

} // namespace cafmq
