#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "messages/ids.hpp"
#include "messages/wire.hpp"

// The lag of consumer groups, with its accuracy.

namespace cafmq {

/// `group_queue::owner` while the group pops there.
inline constexpr const char* popping_owner = "members that pop";
/// A group attribute. "true": for Apache's tools, the broker offset is lowered by the messages that
/// are not part of the lag.
inline constexpr const char* filtered_progress_attribute = "progress.filtered";

/// A sum has the greatest value of its parts.
enum class lag_accuracy : std::uint8_t {
  exact,
  estimated,
  unknown, ///< the lag lacks a part, or all of it
};

/// Completes a `topic_lag`.
struct topic_lag_details {
  topic_name topic;
  std::int64_t at_most = 0; ///< unfinished messages, also of a dropped topic
  bool is_dropped = false;  ///< the group has members, and none subscribes to it; its lag is 0
  bool is_read_unordered = false; ///< although it is a FIFO topic
};
CAFMQ_WIRE(topic_lag_details)

/// Completes a `group_summary`.
struct lag_details {
  lag_accuracy accuracy = lag_accuracy::exact;
  std::vector<topic_lag_details> topics{}; ///< sorted
  bool is_paused = false;                  ///< on at least one broker

  /// The upper bound of the lag, unless that is unknown.
  std::int64_t at_most() const {
    std::int64_t sum = 0;
    for (const auto& one : topics)
      sum += one.at_most;
    return sum;
  }
};
CAFMQ_WIRE(lag_details)

/// Of consumer groups.
using lag_details_table = std::map<group_name, lag_details>;

} // namespace cafmq
