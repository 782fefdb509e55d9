#pragma once

#include <algorithm>
#include <deque>
#include <mutex>

#include "messages/ids.hpp"

namespace cafmq {

/// Where the last sends with several records lie in the log. A slave gets each one whole: as a new
/// master with only a part, it would deliver half of a batch, which not every client repeats.
/// Any thread may use it.
class recent_batches {
public:
  void add(log_position begin, log_position end) {
    const std::lock_guard lock{mutex_};
    while (!batches_.empty() && batches_.back().end > begin) // the log was truncated
      batches_.pop_back();
    if (batches_.size() == count_max) batches_.pop_front();
    batches_.push_back({begin, end});
  }

  /// Moves the end of a read out of a batch: before it, or behind it if the read begins there.
  log_position end_of_read(log_position from, log_position end) const {
    const std::lock_guard lock{mutex_};
    const auto cut = std::ranges::upper_bound(batches_, end, {}, &extent::end);
    if (cut == batches_.end() || cut->begin >= end) return end;
    return cut->begin > from ? cut->begin : cut->end;
  }

private:
  static constexpr std::size_t count_max = 16'384;

  struct extent {
    log_position begin;
    log_position end;
  };

  mutable std::mutex mutex_;
  std::deque<extent> batches_;
};

} // namespace cafmq
