#pragma once

#include <cstddef>
#include <optional>
#include <set>

#include "actors/broker/store/recovery/store_manifest.hpp"
#include "actors/broker/store/store_contents.hpp"

namespace cafmq {

/// What the log, the queues and the index hold now.
store_checkpoint_contents list_contents(const store_contents& contents);

/// The same for the writer's checkpoints. It visits only the queues that have changed, and can do
/// that in slices.
class checkpoint_listing {
public:
  /// Lists `budget` more queues, and those that were written since the last slice, so that it ends
  /// under any load. Returns whether some are left.
  bool advance(store_contents& contents, std::size_t budget);
  /// Lists those that are left. The result equals that of `list_contents`.
  store_checkpoint_contents finish(store_contents& contents);

private:
  void list(store_contents& contents, const local_queue& name);

  store_checkpoint_contents listed_;
  std::set<local_queue> pending_;
  std::optional<local_queue>
    next_; ///< of a pass over all queues, after the log's beginning has moved
  log_position log_begin_;
  local_queue newest_; ///< it had the last record when it was listed
  log_position newest_end_;
};

} // namespace cafmq
