#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "messages/admin.hpp"

// The lag of consumer groups, with its accuracy. The requests need `capability::lag_reports`.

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
CAFMQ_INSPECT(topic_lag_details, topic, at_most, is_dropped, is_read_unordered)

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
CAFMQ_INSPECT(lag_details, accuracy, topics, is_paused)

/// Of consumer groups.
using lag_details_table = std::map<group_name, lag_details>;

inline const lag_details& details_of(const lag_details_table& all, const group_summary& group) {
  static const lag_details none{};
  const auto found = group.consumers ? all.find(group.group) : all.end();
  return found == all.end() ? none : found->second;
}

/// Response: `encoded_lag_report`. Error: group_not_exist.
struct get_lag {
  group_name group;   ///< empty: the summaries of all groups, also of producers
  bool fresh = false; ///< as in `get_group_summary`
};
CAFMQ_INSPECT(get_lag, group, fresh)

struct reported_group {
  group_description group;
  lag_details details{};
  std::vector<std::int64_t> excluded{}; ///< carries `group_queue::excluded` over the wire
};
CAFMQ_INSPECT(reported_group, group, details, excluded)

struct lag_report {
  std::vector<reported_group> groups;
};
CAFMQ_INSPECT(lag_report, groups)

/// A `lag_report` after `encode_native`, so that the broker's main loop only copies bytes.
struct encoded_lag_report {
  std::string bytes;
};
CAFMQ_INSPECT(encoded_lag_report, bytes)

/// Deletes a group's offsets and unacknowledged pops in one topic. Response: `offsets_committed`.
/// Errors: group_not_exist; no_permission while a member subscribes to the topic.
struct remove_group_topic {
  group_name group;
  topic_name topic;
};
CAFMQ_INSPECT(remove_group_topic, group, topic)

} // namespace cafmq
