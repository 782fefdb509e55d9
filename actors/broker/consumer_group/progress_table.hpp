#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <vector>

#include "actors/rules/lag_sample.hpp"
#include "actors/support/rate_meter.hpp"
#include "messages/admin.hpp"
#include "messages/groups.hpp"

namespace cafmq {

/// Where a group stands still: when its offset moved last in each queue, and how old the message is
/// that waits there longest.
class progress_table {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// Nothing is known of the time before `start`.
  explicit progress_table(time_point start = {}) : start_(start) {}

  /// The group's offset in `queue` has changed.
  void moved(const local_queue& queue, time_point now) { at(queue).moved = now; }
  /// Likewise, because its members have consumed what lies between.
  void consumed(const local_queue& queue, queue_offset from, queue_offset to, time_point now);
  std::map<topic_name, message_counts> consumed(time_point now) const;
  /// The topic was deleted.
  void forget(const topic_name& topic);

  /// The first message that waits and the first that is ready, of each queue in which the age of
  /// one of them is not known yet.
  std::vector<queue_position> unknown_ages(const std::vector<group_queue>& queues) const;
  /// When these messages were stored; 0: there is no such message. Other ages in their queues are
  /// forgotten. Pre: both have one length.
  void learn(const std::vector<queue_position>& messages, const std::vector<wall_time_ms>& stored);
  /// Fills in `waiting_since`, `ready_since` and `unmoved_ms`.
  void describe(group_queue& queue, time_point now, wall_time_ms wall_now) const;

private:
  struct entry {
    time_point moved;
    std::map<queue_offset, wall_time_ms> stored{}; ///< two at most
  };
  entry& at(const local_queue& queue) {
    return queues_.try_emplace(queue, entry{start_}).first->second;
  }
  std::optional<wall_time_ms> store_time(const local_queue& queue, queue_offset message) const;

  time_point start_;
  std::map<local_queue, entry> queues_;
  std::map<topic_name, rate_meter> topics_;
};

} // namespace cafmq
