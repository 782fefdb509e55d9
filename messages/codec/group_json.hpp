#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>

#include "messages/group_settings.hpp"

namespace cafmq {

// A group's settings as RocketMQ's SubscriptionGroupConfig, in config/subscriptionGroup.json and in
// the requests of tools. The request modes are a member that only CafMQ's file has.

/// Moves the members that it knows from `entry` into `settings`. Returns what is wrong with the
/// first one that it cannot use, and goes on with the others; empty: nothing.
std::string take_group_settings(nlohmann::json& entry, group_settings& settings);

/// Sets all members that RocketMQ knows.
void put_group_settings(nlohmann::json& entry, const group_name& group,
                        const group_settings& settings);

/// Sets the members that only CafMQ knows: the request modes and the revision.
void put_request_modes(nlohmann::json& entry, const group_settings& settings);

/// For `group_config`. An empty or malformed text gives the defaults.
std::string encode_group_settings(const group_name& group, const group_settings& settings);
group_settings decode_group_settings(std::string_view text);

} // namespace cafmq
