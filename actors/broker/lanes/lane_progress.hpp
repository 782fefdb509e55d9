#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "actors/rules/lane_family.hpp"
#include "messages/admin/group_description.hpp"

// How a master keeps the history of a group's lanes.

namespace cafmq {

/// Of a family. The lanes were described before the parent.
using group_descriptions = std::map<group_name, group_description>;

/// Null if the group has neither an offset nor a subscription there.
const group_queue* queue_in(const group_description& group, const local_queue& queue);
/// `ends`: by queue id.
bool has_finished_before(const group_description& group, const topic_name& topic,
                         const std::vector<std::int64_t>& ends);

/// They apply to the messages that are stored from `now` on.
void set_rules(lane_history& history, lane_rules rules, wall_time_ms now);
/// When each of the earlier rules began, and last those in force.
std::vector<wall_time_ms> rule_times(const lane_history& history);
/// For a topic that has no period yet. `starts`: its offsets at the `rule_times`.
void begin_first_periods(lane_history& history, const topic_config& topic,
                         const std::vector<std::vector<std::int64_t>>& starts, bool is_ordered);
/// The rules in force apply to the topic from these offsets on.
void begin_period(lane_history& history, const topic_config& topic,
                  std::vector<std::int64_t> offsets, bool is_ordered = false);

/// Notes the lanes that have finished a period, and drops the periods that no group needs.
/// `awaits_retries`: the parent must not overtake what was handed over to it.
void retire_periods(lane_history& history, const topic_config& topic, const group_name& parent,
                    const group_descriptions& groups, bool awaits_retries);

/// Notes where the lanes are whose handover of this topic begins.
void note_handovers(lane_history& history, const topic_config& topic,
                    const group_descriptions& groups);
/// The parent is reset to these positions. From there on it also gets the messages of past periods
/// that their lanes have finished or are handing over. Returns the lanes for which that is new.
std::set<group_name> replay_lanes(lane_history& history, const std::vector<queue_position>& resets);

/// Which groups have relied on the periods of a topic.
struct period_usage {
  bool has_parent_read = true;
  message_filter parent_filter{};
};
/// Applies the wanted subscriptions and order to stored messages, too, where that gives no group a
/// message that it has passed and wants.
void revise_periods(lane_history& history, const topic_name& topic, bool is_ordered,
                    const period_usage& usage);
/// Whether the lane has unfinished messages that its consumers would pass over or never read.
bool has_unwanted_messages(const lane_history& history, const group_name& lane);

/// Finds out what the consumers of a lane read of one topic.
class subscription_watch {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// After this time without a read or a subscription, running consumers do not want the topic.
  static constexpr std::chrono::seconds unread_limit{30};
  /// A filter counts while others are used for this long without it.
  static constexpr std::chrono::seconds filter_memory{60};
  static constexpr std::size_t filters_max = 8;

  void note_read(const message_filter& filter, time_point now);
  /// `is_ignored`: the lane has consumers, and none subscribes to the topic.
  void note_consumers(bool is_ignored, time_point now);
  /// Nothing: unknown.
  std::optional<lane_subscription> wanted() const;
  bool is_unread() const { return is_unread_; }

private:
  std::vector<std::pair<message_filter, time_point>> filters_;
  std::optional<time_point> ignored_since_;
  bool is_unread_ = false;
};

} // namespace cafmq
