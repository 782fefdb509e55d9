#pragma once

#include <chrono>

#include "actors/broker/metadata_store/metadata_files.hpp"
#include "actors/support/ports.hpp"
#include "messages/handles.hpp"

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
};

/// Starts the writer of config/*.json. Topics and groups are on disk when it answers; offsets
/// within the flush interval, on `flush_metadata`, and when it ends by an exit message. While the
/// log cannot be synced, the file keeps the offsets that it has.
///
/// Slaves copy all this (`copy_metadata`). A change of topics is answered when those that do have
/// it, too, but half a second later at the latest.
metadata_store_handle spawn_metadata_store(caf::actor_system& system, placement where,
                                           metadata_store_parts parts);

} // namespace cafmq
