#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "actors/broker/protocol/store_handles.hpp"
#include "actors/broker/shared/load.hpp"
#include "actors/broker/shared/write_lease.hpp"
#include "actors/support/live_config.hpp"
#include "actors/support/ports.hpp"
#include "config/store_config.hpp"

namespace caf {
class actor_system;
}

namespace cafmq {

class log_home;
class message_store;
class object_store;

struct commit_log_parts {
  /// Opened by the owner (`message_store::open`); the actor is its only user from now on. Readers
  /// take `store->view()` before.
  std::shared_ptr<message_store> store;
  std::shared_ptr<broker_counters> counters; ///< null: not counted
  wall_clock clock;
  std::function<int(wall_time_ms)> local_hour; ///< 0..23, for deleteWhen
  log_home* home = nullptr; ///< outlives the actor; null: `where` says where it runs
  std::shared_ptr<const write_lease> lease{};  ///< null: nobody else can be the master
  std::chrono::milliseconds copy_limit{3'000}; ///< that a send waits for its copies
  std::chrono::milliseconds slow_request{0};   ///< a send that takes longer is told of; 0: none is
  std::int32_t replicas_min = 1;               ///< minInSyncReplicas
  config_follower live{};
  std::shared_ptr<object_store> tier{}; ///< null: there is none
  std::string store_id{};
  /// For any thread: the metadata as the log has it, encoded; nullopt: it has no snapshot.
  std::function<std::optional<std::string>()> metadata_snapshot{};
  cold_reader_handle cold_reader{}; ///< needed with a tier
  /// As `replica_clocks::confirmed`; null: `clock` needs no confirmation.
  std::function<std::optional<wall_time_ms>()> confirmed_clock{};
  wall_clock record_clock{};                 ///< as `replica_clocks::store_time`; null: `clock`
  std::chrono::milliseconds send_timeout{0}; ///< node.sendTimeoutMs
};

/// Starts the only writer of a store, with a flusher that ends before it. An exit message is the
/// clean stop: whatever was sent before is stored and answered, everything is synced, a flush under
/// way included, and the store is closed. Any other end leaves the store as a crash does; its owner
/// takes the broker down then.
commit_log_handle spawn_commit_log(caf::actor_system& system, placement where,
                                   const store_config& config, commit_log_parts parts);

} // namespace cafmq
