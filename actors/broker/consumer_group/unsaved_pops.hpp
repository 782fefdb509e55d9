#pragma once

#include <cstdint>
#include <utility>

#include "messages/group_progress.hpp"

namespace cafmq {

/// Pops are saved in batches, so a master that fails takes the last ones with it. Before a group
/// pops in a queue, the log therefore records that it does, as `pop_progress::unsaved_epoch`. After
/// that epoch, retention keeps the messages that the group may have popped, until it has read them.
class unsaved_pops {
public:
  unsaved_pops() = default;
  /// `queue_end`: of the queue now, in `epoch`.
  unsaved_pops(const pop_progress& saved, std::int64_t epoch, queue_offset queue_end)
      : former_epoch_(saved.unsaved_epoch == epoch ? 0 : saved.unsaved_epoch),
        former_end_(queue_end), needs_record_(saved.unsaved_epoch == 0) {}

  /// True once: the record must be replicated before the first new message is popped.
  bool take_needs_record() { return std::exchange(needs_record_, false); }

  void record_again() { needs_record_ = true; }

  /// The value to save with `next`. `open_in`: the log epoch; 0 if no more pops follow.
  std::int64_t epoch_for(queue_offset next, std::int64_t open_in) const {
    return former_epoch_ != 0 && next < former_end_ ? former_epoch_ : open_in;
  }

private:
  std::int64_t former_epoch_ = 0;
  queue_offset former_end_;
  bool needs_record_ = false;
};

} // namespace cafmq
