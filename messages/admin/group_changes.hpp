#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "messages/admin.hpp"

namespace cafmq {

/// Creates a consumer group or changes it; on disk before the answer `group_updated`. Errors:
/// invalid_parameter, io_error.
struct update_group {
  group_name group;
  std::int32_t retry_times_max = -1; ///< below 0: stays
  std::int32_t consume_enable = -1;  ///< 0: the group may not consume, 1: it may; below 0: stays

  // These stay in the process.
  /// Replaces all settings but the attributes and the request modes.
  std::optional<group_settings> settings{};
  attribute_changes attributes{};
  std::map<topic_name, request_mode> request_modes{}; ///< those of other topics stay
  bool is_implicit = false; ///< an unknown group is created only with autoCreateSubscriptionGroup
  std::int32_t consume_orderly = -1;      ///< as `consume_enable`
  std::optional<std::int64_t> revision{}; ///< set if these are the settings of another broker
  std::optional<std::string> lane_history{};
};
CAFMQ_INSPECT(update_group, group, retry_times_max, consume_enable)

struct group_updated {
  group_settings settings; ///< as they are now
  bool is_new = false;
};
CAFMQ_INSPECT(group_updated, settings, is_new)

/// Answer: `group_config`, also from a slave. It creates no group. Earlier releases do not know it.
struct get_group_config {
  group_name group;
};
CAFMQ_INSPECT(get_group_config, group)

/// All settings of a group, as its entry in config/subscriptionGroup.json (see group_json.hpp).
struct group_config {
  std::string json; ///< empty: the broker has no such group
};
CAFMQ_INSPECT(group_config, json)

/// Deletes a consumer group with its offsets. Answer: `group_deleted`. Errors: group_not_exist,
/// no_permission while it has members.
struct delete_group {
  group_name group;

  // These stay in the process.
  bool keeps_offsets = false; ///< a later group of this name goes on there
  bool is_forced = false;     ///< also a group with members; an unknown one is no error
};
CAFMQ_INSPECT(delete_group, group)

struct group_deleted {};
CAFMQ_INSPECT_EMPTY(group_deleted)

} // namespace cafmq
