#pragma once

#include <caf/expected.hpp>
#include <chrono>
#include <optional>

#include "messages/admin.hpp"

namespace cafmq {

/// The settings after `change`. Error: invalid_parameter, for one that the broker could not obey.
caf::expected<group_settings> changed_settings(const group_settings& before,
                                               const update_group& change);

update_group update_of(const configure_group& change);

/// The wait of a message that was retried this often before (RocketMQ: RetryPolicy.java); nothing
/// if the group has no policy of its own.
std::optional<std::chrono::milliseconds> retry_delay(const retry_policy& policy,
                                                     std::int32_t retries);

/// The percentage of the group's pops that follow the priorities of a priority topic.
std::int32_t priority_factor(const group_settings& settings);

/// The change that gives a group the settings that it has on another broker.
update_group replacement_of(const group_name& group, const group_settings& before,
                            const group_settings& wanted);

} // namespace cafmq
