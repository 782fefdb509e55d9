#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <vector>

#include "actors/broker/store/sealed/pending_rules.hpp"

namespace cafmq {

/// Selects the queues whose start a round of retention can move, one at a time. Most queues begin
/// with the log, so they need a visit only when a segment was deleted, a queue was added, or a
/// setting or the tier's catalog has changed. Such a full round notes the queues whose starts move
/// with time, and the following rounds visit only those.
class expiry_scope {
public:
  /// It is a full round unless the last one has reached its end.
  void begin_round(const store_contents& contents, log_position log_begin,
                   const consumer_positions& consumers, wall_time_ms now);
  /// The next queue by name; null at the end of the round.
  std::shared_ptr<stored_queue> current(const store_contents& contents);
  /// Pre: `queue` is what `current` has returned.
  void advance(const store_contents& contents, const stored_queue& queue,
               const consumer_positions& consumers, const clock_jumps& clock, wall_time_ms now);

private:
  struct inputs {
    log_position log_begin;
    std::chrono::milliseconds retention{0};
    std::uint64_t queue_additions = 0;
    std::shared_ptr<const topic_policies> policies;
    std::shared_ptr<const tier_catalog> catalog;
    bool lacks_tier_location = false;

    bool operator==(const inputs&) const = default;
  };

  inputs last_;
  std::weak_ptr<const retained_set> retained_; ///< it must not keep deleted files open
  bool is_finished_ = false;
  std::optional<local_queue> next_name_; ///< only in a full round
  std::vector<local_queue> aging_;
  std::size_t next_aging_ = 0;
  /// The lowest `last_time` in the tier of the queues that are not in `aging_`.
  wall_time_ms tier_idle_since_ = INT64_MAX;
};

} // namespace cafmq
