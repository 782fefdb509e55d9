#pragma once

#include <memory>
#include <string>
#include <vector>

#include "actors/broker/store/recovery/store_manifest.hpp"
#include "actors/broker/store/store_contents.hpp"

namespace cafmq {

/// The files that a round of retention deletes. The writer lists them, any thread deletes them, and
/// the writer then takes the segments out of the log. Until then they stay open and readable.
struct file_removal {
  std::shared_ptr<store_contents> contents;
  std::shared_ptr<manifest_file> manifest_to;
  store_manifest manifest; ///< without these files; it is saved first
  std::int64_t manifest_version = 0;
  std::vector<std::string> retained{};  ///< paths
  std::vector<log_position> segments{}; ///< the oldest first

  bool has_run = false;
  std::size_t removed_segments = 0;
  bool has_left_retained = false;
  caf::error problem{};

  void run();
  /// After `run`, and not on the writer's thread: reads where each queue will begin.
  void prepare_queues() const;
};

} // namespace cafmq
