#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "actors/rules/group_rules.hpp"
#include "messages/filter/property_filter.hpp"
#include "messages/local_reads.hpp"
#include "messages/queue_position.hpp"
#include "messages/topic.hpp"

namespace cafmq {

struct group_description;

/// A group with its lanes, as a broker has stored them (decision 0033). Operators change `lanes`.
/// The master then brings `history` up to date, and nothing is delivered in between.
struct lane_family {
  static constexpr std::size_t lanes_max = 16;
  static constexpr std::size_t periods_max = 64;

  group_name parent;
  std::map<group_name, lane_definition> lanes{};
  lane_history history{};
  std::map<std::string, property_filter> filters{}; ///< of all periods, by their text
  bool is_ordered = false;         ///< one of its groups is FIFO, or has consumed in order
  bool has_ordered_parent = false; ///< so its lanes pop in order, too
  /// Lanes that have never had an ordered consumer, while their parent has. Their pulls get
  /// nothing.
  std::set<group_name> unordered{};

  /// The lanes, and then the parent.
  std::vector<group_name> groups() const;
  /// The rules that should be in force. A lane reopens only after its handover.
  lane_rules wanted_rules() const;
  /// None if the family has not consumed this life of the topic under a rule.
  const std::vector<lane_period>& periods_of(const topic_config& topic) const;

  /// Whether it is a lane that gets no new messages.
  bool is_inactive(const group_name& group) const {
    return group != parent && !history.rules.contains(group);
  }
  /// Whether the parent is to get the lane's unfinished messages of this topic.
  bool hands_over(const group_name& lane, const topic_name& topic) const;
  /// The same for any topic but its retry topic.
  bool hands_over(const group_name& lane) const;
  /// Whether the history says who gets the topic's newest messages.
  bool is_settled(const topic_config& topic) const;
  /// Whether the history must first say that the topic is read.
  bool awaits_first_read(const topic_config& topic) const {
    return !periods_of(topic).empty() && history.topics.at(topic.topic).is_unread;
  }
  /// Whether the group can read with this filter without passing over messages of its own.
  bool admits(const group_name& group, const topic_config& topic,
              const message_filter& filter) const;

  /// Whether it is an open lane whose filter can split a message group. In an ordered family, the
  /// parent gets its messages.
  bool would_split(const group_name& lane) const;

  /// The group that a message of this period is for.
  const group_name& owner_of(const lane_period& period, queue_id queue,
                             std::string_view properties) const;
  /// The same for any stored message. Null: its period is forgotten.
  const group_name* owner_of(const queue_position& place, wall_time_ms stored,
                             std::string_view properties) const;
  /// Whether the lane had not committed this message when its handover began.
  bool was_in_handover(const group_name& lane, const queue_position& place) const;
};
using family_pointer = std::shared_ptr<const lane_family>;

/// By the name of the parent, and by that of each lane.
using lane_families = std::map<group_name, family_pointer>;

/// Whether the filter of a lane can tell apart two messages of one message group. Ordered consumers
/// would then get them in no common order.
bool splits_message_groups(std::string_view filter);
inline constexpr const char* lane_order_remedy =
  "select by --percent, or filter only by __SHARDINGKEY, which holds the message group";
/// For ordered consumers, a period splits neither a message group nor a queue.
void set_order(lane_period& period, bool is_ordered);

/// The rules in force, as they apply to this topic. Without offsets.
lane_period period_for(const lane_history& history, const topic_name& topic, bool is_ordered);
bool selects_alike(const lane_period& one, const lane_period& other);
/// Whether `wide` accepts all messages that `narrow` accepts. False if that is not obvious.
bool covers(const message_filter& wide, const message_filter& narrow);
/// Whether a read with this filter gets all that the lane has in this period.
bool admits(const lane_period& period, const group_name& lane, const message_filter& filter);

/// A family that has not changed keeps its pointer from `before`.
lane_families families_in(const std::map<group_name, group_settings>& groups,
                          const lane_families& before);

/// Enough to tell who owns a message.
lane_family family_with(const group_name& parent, lane_history history);

/// The first offset of each group whose messages a pull gets.
using group_starts = std::map<group_name, queue_offset>;

record_selector selector_for(const family_pointer& family, const topic_config& topic,
                             queue_id queue, const group_starts& groups);

/// Whether a key can be the group's in this period, and another group's in an earlier one.
bool may_gain_keys(const lane_family& family, const std::vector<lane_period>& periods,
                   std::size_t index, const group_name& group);

/// Empty if a group that is no lane may become one. Else the reason.
std::string lane_usage_conflict(const group_description& group);

/// Empty unless the change gives an ordered family a lane that splits message groups. `family`: of
/// the group, or of its wanted parent.
std::string lane_order_conflict(const lane_family* family, const group_settings* before,
                                const group_settings& wanted, const group_settings* wanted_parent);

/// Empty if the group may get these settings. Else the reason.
std::string lane_conflict(const lane_families& families, const group_name& group,
                          const group_settings& wanted, const group_settings* wanted_parent);

} // namespace cafmq
