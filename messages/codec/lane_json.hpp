#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "messages/ids.hpp"
#include "messages/message_filter.hpp"

namespace cafmq {

/// A lane gets this percentage of the keys of the messages that pass the filter.
struct lane_rule {
  std::string filter{};
  std::int32_t percent = 0;

  bool operator==(const lane_rule&) const = default;
};

/// The first one that matches gets a message. The parent gets the rest.
using lane_rules = std::map<group_name, lane_rule>;

/// What the consumers of a lane read of a topic.
struct lane_subscription {
  std::vector<message_filter> filters{}; ///< the lane gets only messages that pass all of them
  bool is_excluded = false;              ///< it gets nothing of this topic

  bool operator==(const lane_subscription&) const = default;
};
/// Without the lanes that read everything.
using lane_subscriptions = std::map<group_name, lane_subscription>;

/// The rules for the messages of a topic from these offsets on, until the next period.
struct lane_period {
  lane_rules rules{};
  std::vector<std::int64_t> offsets{}; ///< by queue id
  std::set<group_name> finished{}; ///< lanes that have consumed or handed over all their messages
  lane_subscriptions subscriptions{};
  bool keeps_queues = false; ///< a queue's messages without a message group stay together
  /// For traces: where each lane was in the queues when its handover began.
  std::map<group_name, std::vector<std::int64_t>> handed_over{};
  /// The queues in which the parent was reset, so that it gets this lane's messages, too.
  std::map<group_name, std::set<std::int32_t>> replayed{};

  bool operator==(const lane_period&) const = default;
  queue_offset offset_in(queue_id queue) const {
    const auto at = static_cast<std::size_t>(queue.value);
    return {at < offsets.size() ? offsets[at] : 0};
  }
  bool waits_for(const group_name& lane) const {
    return rules.contains(lane) && !finished.contains(lane);
  }
  bool replays(const group_name& lane, queue_id queue) const {
    return replayed.contains(lane) && replayed.at(lane).contains(queue.value);
  }
};

struct topic_periods {
  wall_time_ms topic_created = 0;
  std::vector<lane_period> periods{}; ///< oldest first; earlier messages are the parent's
  bool is_truncated = false;          ///< but their periods are forgotten
  /// No group has read under these periods, so they can still be revised. Reads wait while it is
  /// set.
  bool is_unread = false;

  bool operator==(const topic_periods&) const = default;
};

struct former_lane_rules {
  lane_rules rules{};
  wall_time_ms since = 0;

  bool operator==(const former_lane_rules&) const = default;
};

/// What a broker stores about the lanes of a group.
struct lane_history {
  lane_rules rules{}; ///< in force
  wall_time_ms since = 0;
  std::set<group_name> absent{}; ///< open lanes without consumers
  std::map<topic_name, topic_periods> topics{};
  std::map<topic_name, lane_subscriptions> subscriptions{}; ///< that are to be in force
  std::map<topic_name, topic_periods> retired{}; ///< the last finished periods, for traces
  /// For topics that the family has not read yet. Oldest first, and only of the lanes in `rules`.
  std::vector<former_lane_rules> earlier{};

  bool operator==(const lane_history&) const = default;
};

/// Empty if it has no effect.
std::string encode_lane_history(const lane_history& history);
/// An empty one if the text is not valid. Each topic has a period.
lane_history decode_lane_history(std::string_view text);

} // namespace cafmq
