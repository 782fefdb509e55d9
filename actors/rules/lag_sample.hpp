#pragma once

#include <chrono>
#include <optional>

#include "messages/admin.hpp"
#include "messages/read_lease.hpp"

namespace cafmq {

/// How many of the messages behind a group's offset are its own, as far as they were read. The
/// rest of the queue is estimated from these.
class lag_sample {
public:
  /// One read adds at most so many messages, and all reads while the offset stays the second.
  static constexpr std::int32_t read_max = 4'096, scanned_max = 65'536;

  /// The read that extends it; nothing: none is needed. `selecting` and `lease`: as they are now.
  std::optional<pull_messages> next_read(const group_queue& queue, pull_messages selecting,
                                         const read_lease& lease);
  void take(const pull_messages& read, const pulled_messages& found);
  /// Sets what is excluded, and how long the group's own messages have waited.
  void correct(group_queue& queue) const;

private:
  queue_offset from_ = no_offset;
  queue_offset end_;
  message_filter filter_;
  read_lease lease_;
  std::int64_t own_ = 0;
  wall_time_ms first_stored_ = 0;
};

/// A queue is stuck when messages wait in it and nothing was consumed for so long.
inline constexpr std::chrono::milliseconds stuck_after = std::chrono::minutes{1};

/// Fills in what the summary says of all queues together.
void sum_up_queues(group_description& group);

} // namespace cafmq
