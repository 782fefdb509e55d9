#pragma once

#include <caf/expected.hpp>
#include <cstdint>
#include <string>
#include <vector>

#include "actors/broker/store/log/segmented_log.hpp"
#include "actors/broker/store/recovery/store_checkpoint.hpp"
#include "actors/broker/store/recovery/store_manifest.hpp"
#include "actors/broker/store/store_directory.hpp"
#include "messages/ids.hpp"

namespace cafmq {

struct store_contents;

/// Files of what is derived from the log.
struct derived_files {
  std::vector<store_file_ptr> index;
  std::vector<std::string> queues; ///< paths: thousands of queues must not hold descriptors

  bool empty() const { return index.empty() && queues.empty(); }
  /// Each file stands in it once, however often it is added.
  void add(const derived_files& more);
};

/// What a flush writes to the disk; may be done by another thread while appends go on.
struct flush_job {
  std::vector<store_file_ptr> log_files;
  std::shared_ptr<store_contents> contents; ///< its directory must outlive the job
  log_position log_end;                     ///< the log is synced up to here when it is done
  /// No checkpoint is written for it, because sends wait for each such job.
  bool is_log_only = false;
  segmented_log::zero_range ahead{};  ///< written before the sync
  bool thorough = false;              ///< queues and index are complete on the disk then, too
  store_checkpoint checkpoint;        ///< true when it is done
  std::int64_t checkpoint_series = 0; ///< of the store when the job began

  struct manifest_save {
    std::shared_ptr<manifest_file> file;
    store_manifest contents;
    std::int64_t version = 0;
  };
  std::shared_ptr<const manifest_save> manifest; ///< true when the rest is done

  /// `sync` fills it in.
  struct result {
    caf::error unwritten;  ///< why a queue or the index is not complete in its files
    derived_files derived; ///< that it has tried to sync
  };
  std::shared_ptr<result> outcome = std::make_shared<result>();
};

/// Syncs the log, and writes out queues and index; any thread may do it. Error: io_error.
caf::expected<void> sync(const flush_job& job);

} // namespace cafmq
