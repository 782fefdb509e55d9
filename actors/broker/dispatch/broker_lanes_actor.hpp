#pragma once

#include <functional>
#include <optional>

#include "actors/broker/dispatch/broker_state_actor.hpp"

// Lanes: groups that get a part of their parent's messages (decision 0033).

namespace cafmq::front_door {

std::shared_ptr<lane_state_table> make_lane_states();
/// Call it on each tick.
void tend_lanes(pointer self);
/// The group's settings have changed. Calls `then` when the master has tried to apply them.
void apply_lanes(pointer self, const group_name& group, const std::function<void()>& then);

/// Error: invalid_parameter.
caf::error check_lane_change(const state& broker, const group_name& group,
                             const group_settings& wanted);
/// Error: no_permission, for a group with lanes, or a lane that has messages.
caf::error check_lane_deletion(const state& broker, const group_name& group);
/// Error: no_permission, for a broadcasting member of a lane.
caf::error check_lane_member(const state& broker, const group_name& group, bool is_broadcasting);
/// Whether the broker takes the lane's messages of this topic, and its members get none.
bool is_handed_over(const state& broker, const group_name& group, const topic_name& topic);

/// Nothing: lanes do not affect the pull.
std::optional<caf::result<pulled_messages>> pull_in_lane(pointer self, pull_messages& pull,
                                                         const message_queue_handle& queue);
/// Nothing: the pop goes to its group.
std::optional<caf::result<popped_messages>> pop_in_lane(pointer self, const pop_messages& pop);

/// Whether the group is a lane or has one. Its responses must then be passed to `count_received`.
bool is_in_lane_family(const state& broker, const group_name& group);
void count_received(pointer self, const group_name& group, std::int32_t messages);
caf::result<popped_messages> pop_and_count(pointer self, const pop_messages& pop);
caf::result<lane_report> report_lanes(pointer self, const describe_lanes& request);

} // namespace cafmq::front_door
