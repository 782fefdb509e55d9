#pragma once

#include <chrono>
#include <vector>

#include "actors/broker/store/sealed/pending_rules.hpp"
#include "messages/admin.hpp"

namespace cafmq {

/// A due message counts as stalled after this, and a retry that nobody reads after the second.
inline constexpr std::chrono::milliseconds overdue_after = std::chrono::minutes{1};
inline constexpr std::chrono::milliseconds unread_retry_after = std::chrono::minutes{10};
/// Dead letters are announced this long before they expire, or for the last quarter of a shorter
/// retention.
inline constexpr std::chrono::milliseconds dead_letter_notice = std::chrono::hours{7 * 24};

/// D26: what a master should have delivered by now: at most one alert of
/// each kind. `next_timer`: when the earliest undelivered timer is due; 0: there is none.
std::vector<store_alert> find_stalls(const store_contents& contents,
                                     const consumer_positions& consumers, const clock_jumps& clock,
                                     wall_time_ms now, wall_time_ms next_timer);

/// D26: finds unread retries and expiring dead letters. Each group has such queues, so it works in
/// slices.
class backlog_search {
public:
  /// Looks at the next `budget` queues. Returns whether it has seen all.
  bool advance(const store_contents& contents, const consumer_positions& consumers,
               const clock_jumps& clock, wall_time_ms now, std::size_t budget);
  /// At most one alert of each kind.
  const std::vector<store_alert>& found() const { return found_; }

private:
  local_queue next_{};
  std::vector<store_alert> found_;
};

/// The messages of `queue` from `begin` to `end` have just expired. Returns an alert for each group
/// that had not read all of them.
std::vector<store_alert> find_unread(const consumer_positions& consumers, const local_queue& queue,
                                     queue_offset begin, queue_offset end);

/// Whether the queue's consumers are served from the retained records, too.
bool outlives_segments(const topic_name& topic);

} // namespace cafmq
