#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "messages/ids.hpp"

namespace cafmq {

/// Up to when a master has what the other brokers of its cluster know. After that, they may have
/// got a group or a change of a topic that it lacks. The defaults are those of a single broker.
struct peer_sync {
  /// It has just become the master, and waits for its first comparison.
  bool is_pending = false;
  wall_time_ms with_all = INT64_MAX;
  /// The oldest last comparison with another broker, but not before this one became the master.
  wall_time_ms with_current = INT64_MAX;
  /// At that time, without the brokers that it has compared with once, and that are silent now.
  log_position log_end{INT64_MAX};

  /// The time as of which messages may expire. `consumed_time`: how long consumed messages stay.
  /// `last_expiry`: the time of the last round in which a master let messages expire.
  wall_time_ms limit_expiry(wall_time_ms time, std::chrono::milliseconds consumed_time,
                            wall_time_ms last_expiry) const {
    const auto reached = std::max<wall_time_ms>(last_expiry, 1);
    if (is_pending) return std::min(time, reached);
    if (time - consumed_time.count() <= with_all) return time;
    return std::min(time, std::max(reached, with_all + consumed_time.count()));
  }
};

} // namespace cafmq
