#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "actors/broker/store/sealed/pending_rules.hpp"

namespace cafmq {

/// Selects the queues whose start a round of retention can move. Most queues begin with the log, so
/// they need a visit only when a segment was deleted, a queue was added, or a setting or the tier's
/// catalog has changed.
class expiry_scope {
public:
  /// Sorted by name. It returns all of them unless `finish_round` has followed the last call.
  std::vector<std::shared_ptr<stored_queue>>
  begin_round(const store_contents& contents, log_position log_begin,
              const consumer_positions& consumers, const clock_jumps& clock, wall_time_ms now);
  void finish_round() { is_finished_ = true; }

private:
  struct inputs {
    log_position log_begin;
    std::chrono::milliseconds retention;
    std::uint64_t queue_additions;
    std::set<topic_name> aging; ///< their starts move with time
    std::shared_ptr<const tier_catalog> catalog;
    wall_time_ms tier_idle_since; ///< the lowest `last_time` of the catalog's non-empty queues
    bool lacks_tier_location;

    bool operator==(const inputs&) const = default;
  };

  std::optional<inputs> last_;
  bool is_finished_ = false;
};

} // namespace cafmq
