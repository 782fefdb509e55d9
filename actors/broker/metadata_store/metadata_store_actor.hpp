#pragma once

#include <chrono>

#include "actors/broker/metadata_store/metadata_files.hpp"
#include "actors/broker/metadata_store/metadata_history.hpp"
#include "actors/broker/protocol/metadata_store_handle.hpp"
#include "actors/broker/protocol/store_handles.hpp"
#include "actors/support/ports.hpp"

namespace caf {
class actor_system;
}

namespace cafmq {

struct metadata_store_parts {
  metadata_tables tables; ///< what `load_metadata` found
  metadata_files files;
  wall_clock clock;
  /// How often changed offsets are written (RocketMQ: flushConsumerOffsetInterval, 5 s).
  std::chrono::milliseconds flush_interval{5'000};
  /// Asked to sync before offsets are written, so that none is ever on the disk before the messages
  /// that it counts. Null: nothing to wait for.
  commit_log_handle commit_log{};
  store_identity identity{};
  /// It is written first, then. Where that fails it holds for this process only, as in a store
  /// without a disk.
  bool is_new_identity = false;
  /// For offsets that are kept while the log begins another epoch.
  log_past past{};
  metadata_history history{}; ///< opened with `tables`; by default there is no log
  checkpoint_files checkpoints{};
  shared_settings applied_settings{}; ///< as the files have them: these are in force
  bool is_synchronous = false;        ///< SYNC_MASTER
  std::shared_ptr<shared_cuts> cuts = std::make_shared<shared_cuts>();
};

/// Starts the owner of a broker's topics, groups, their progress and the shared settings. A master
/// appends each change to the log, and a slave applies what its log gets. The files in config/ are
/// checkpoints, which also keep what the log cannot take, as on a full disk or an acting slave.
///
/// Topics and groups are on disk when it responds. Progress is in the log within 20 ms, and on disk
/// within the flush interval, on `flush_metadata`, and when it ends by an exit message.
metadata_store_handle spawn_metadata_store(caf::actor_system& system, placement where,
                                           metadata_store_parts parts);

} // namespace cafmq
