#pragma once

#include <caf/expected.hpp>
#include <chrono>
#include <optional>

#include "messages/admin.hpp"
#include "messages/codec/lane_json.hpp"
#include "messages/group_settings.hpp"

namespace cafmq {

struct local_group_update;

/// The settings after `change`. Error: invalid_parameter, for one that the broker could not obey.
caf::expected<group_settings> changed_settings(const group_settings& before,
                                               const local_group_update& change);

/// The wait of a message that was retried this often before (RocketMQ: RetryPolicy.java); nothing
/// if the group has no policy of its own.
std::optional<std::chrono::milliseconds> retry_delay(const retry_policy& policy,
                                                     std::int32_t retries);

/// The percentage of the group's pops that follow the priorities of a priority topic.
std::int32_t priority_factor(const group_settings& settings);

/// Messages per second, for all brokers together; 0: no limit.
std::int32_t rate_limit_of(const group_settings& settings);

struct lane_definition {
  group_name parent;
  lane_rule rule{};
  bool is_closed = false;
  std::chrono::milliseconds absence = std::chrono::minutes{5}; ///< 0: it is never absent

  bool operator==(const lane_definition&) const = default;
};
/// Nothing if the group is no lane.
std::optional<lane_definition> lane_in(const group_settings& settings);

/// A new lane consumes like its parent: it has its order, retries and request modes.
group_settings settings_for_new_lane(group_settings parent);

/// The change that gives a group the settings that it has on another broker.
local_group_update replacement_of(const group_name& group, const group_settings& before,
                                  const group_settings& wanted);

inline void add_counts(message_counts& to, const message_counts& more) {
  to = {to.minute + more.minute, to.hour + more.hour, to.day + more.day, to.total + more.total};
}

/// `observed_consumers::filters` after a member with these subscriptions has joined.
std::vector<subscription> filters_after(std::vector<subscription> filters,
                                        const std::vector<subscription>& joined);

} // namespace cafmq
