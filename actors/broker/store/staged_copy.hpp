#pragma once

#include <chrono>
#include <span>

#include "actors/broker/store/message_store.hpp"

namespace cafmq {

/// The retained records of a master whose retention has overtaken this learner. They wait in the
/// folder `staged`, so that the learner has its former copy until they are all here.
class staged_copy {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// Without records, it begins or resumes the copy of `source`. Returns the position from which
  /// more are needed. Errors: io_error, store_corrupt.
  caf::expected<log_position> add(message_store& store, const log_extent& source,
                                  std::span<const std::uint8_t> records, time_point now);
  /// Call it after `message_store::begin_copy`. The store gets the records if they belong to its
  /// new log. They leave the folder in any case. Errors: as `append_retained`.
  caf::expected<void> install(message_store& store, const begin_copy& how);
  caf::expected<void> discard(message_store& store);

private:
  std::vector<log_epoch> epochs_; // of the source
  log_position end_{};
  time_point added_at_{};
  std::int64_t files_ = 0;
};

} // namespace cafmq
