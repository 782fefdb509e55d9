#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "messages/group_settings.hpp"
#include "messages/topic.hpp"
#include "messages/wire.hpp"

namespace cafmq {

/// Creates a consumer group or changes it; on disk before the answer `group_updated`. Errors:
/// invalid_parameter, io_error.
struct update_group {
  group_name group;
  std::int32_t retry_times_max = -1; ///< below 0: stays
  std::int32_t consume_enable = -1;  ///< 0: the group may not consume, 1: it may; below 0: stays

  std::int32_t consume_orderly = -1; ///< likewise
  attribute_changes attributes{};
  std::optional<retry_policy> backoff{}; ///< nullopt: stays
};
CAFMQ_WIRE(update_group)

struct group_updated {
  group_settings settings; ///< as they are now
  bool is_new = false;
};
CAFMQ_WIRE(group_updated)

/// Answer: `group_config`, also from a slave. It creates no group.
struct get_group_config {
  group_name group;
};
CAFMQ_WIRE(get_group_config)

struct group_config {
  std::optional<group_settings> settings{}; ///< nullopt: the broker has no such group
};
CAFMQ_WIRE(group_config)

/// Deletes a consumer group with its offsets. Answer: `group_deleted`. Errors: group_not_exist,
/// no_permission while it has members.
struct delete_group {
  group_name group;

  bool keeps_offsets = false; ///< a later group of this name goes on there
  bool is_forced = false;     ///< also a group with members; an unknown one is no error
};
CAFMQ_WIRE(delete_group)

struct group_deleted {};
CAFMQ_WIRE(group_deleted)

} // namespace cafmq
