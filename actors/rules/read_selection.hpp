#pragma once

#include <functional>
#include <string_view>

#include "actors/rules/read_policy.hpp"
#include "messages/admin/group_summary.hpp"

// Which stored messages are for a group, whenever it may get them: for traces.

namespace cafmq {

/// Those of its members, or without any the last that the broker has stored.
const std::vector<subscription>& subscriptions_in_force(const group_summary& group,
                                                        const group_settings& settings);

struct stored_place {
  queue_position position;
  wall_time_ms stored = 0;
  std::string properties;
};

enum class exclusion : std::uint8_t {
  none,
  filtered,
  other_lane,
  unknown_lane, ///< its period is forgotten, or a handover may have passed over it
  skipped,      ///< by a start or a reset, and no earlier pass is known to have finished it
};

/// `settings_of` gives those of the group and of its parent. `was_handed_over` is asked for a
/// message of a lane, with the name of the parent.
exclusion exclusion_of(const group_summary& group, const stored_place& message,
                       const std::function<group_settings(const group_name&)>& settings_of,
                       const std::function<bool(const group_name&)>& was_handed_over);

/// The closed lane that has consumed the message or handed it over, if it belongs to one. Such a
/// lane keeps no offsets.
std::optional<group_name> closed_lane_of(const group_name& parent, const group_settings& settings,
                                         const stored_place& message);

} // namespace cafmq
