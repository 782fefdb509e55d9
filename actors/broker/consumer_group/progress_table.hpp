#pragma once

#include <chrono>
#include <map>
#include <memory>

#include "actors/support/rate_meter.hpp"
#include "messages/admin.hpp"
#include "messages/message.hpp"

namespace cafmq {

/// For the observers of a group: how fast it consumes, and when it made progress last.
class progress_table {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// Nothing is known of the time before `start`.
  explicit progress_table(time_point start = {}) : start_(start) {}

  /// The group's offset in `queue` has changed, or it has finished a popped message.
  void moved(const local_queue& queue, time_point now) { moved_[queue] = now; }
  /// Likewise, because its members have consumed what lies between.
  void consumed(const local_queue& queue, queue_offset from, queue_offset to, time_point now);
  std::map<topic_name, message_counts> consumed(time_point now) const;
  /// The topic was deleted.
  void forget(const topic_name& topic);

  time_point start() const { return start_; }
  time_point last_moved(const local_queue& queue) const;

  /// For `published_group::validity`. It expires with `outdate`, and with this table.
  std::weak_ptr<const void> validity();
  void outdate() { validity_.reset(); }

private:
  time_point start_;
  std::map<local_queue, time_point> moved_;
  std::map<topic_name, rate_meter> topics_;
  std::shared_ptr<const void> validity_;
};

} // namespace cafmq
