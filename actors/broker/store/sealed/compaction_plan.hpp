#pragma once

#include <deque>
#include <map>

#include "actors/broker/store/sealed/key_table.hpp"
#include "actors/broker/store/store_contents.hpp"

namespace cafmq {

/// Which records of a compacted queue to keep in a range of the log. Only a record of the same
/// range supersedes another, and the range leaves the log as a whole, so no truncation takes one
/// and leaves the other. A tombstone goes only when it is the last record of its key.
class compaction_plan {
public:
  /// More records are read in several passes, each for a share of the keys.
  static constexpr std::int64_t pass_records_max = 16'000'000;
  /// Whether a tombstone has been kept long enough.
  using tombstone_rule = std::function<bool(const record_view&)>;

  /// `records`: about how many the queue has from `first` up to the position `end`.
  compaction_plan(local_queue queue, queue_offset first, log_position end, std::int64_t records,
                  std::int64_t salt)
      : queue_(std::move(queue)), first_(first), next_(first), end_(end),
        passes_(records / pass_records_max + 1), salt_(salt) {}

  /// Reads about `budget` bytes, and subtracts them. Error: io_error.
  caf::expected<void> scan(const store_contents& contents, const tombstone_rule& has_expired,
                           std::int64_t& budget);
  bool is_complete() const { return pass_ == passes_; }
  /// True for all that it knows nothing of.
  bool keeps(queue_offset offset, log_position position) const;

private:
  local_queue queue_;
  queue_offset first_;
  queue_offset next_;
  log_position end_;
  std::int64_t pass_ = 0;
  std::int64_t passes_;
  std::int64_t salt_;
  key_table newest_;
  std::deque<queue_offset> kept_; ///< sorted in the end
};

using compaction_plans = std::map<local_queue, compaction_plan>;

} // namespace cafmq
