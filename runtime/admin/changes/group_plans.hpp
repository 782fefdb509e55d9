#pragma once

#include <map>
#include <optional>

#include "runtime/admin/admin.hpp"
#include "runtime/admin/changes/plan_parts.hpp"

namespace cafmq {

enum class group_existence : std::uint8_t { any, must_be_new, must_exist };

/// Creates a group or changes it. Settings that it does not name stay.
struct group_update {
  group_name group;
  group_alteration change{};
  std::optional<retry_policy> backoff{};
  group_existence existence = group_existence::any;
};
planned_change plan_group_update(admin& cluster, const group_update& request);

/// The settings of a group on the masters that have it and respond.
result<std::map<broker_name, named_values>> group_values_by_broker(admin& cluster,
                                                                   const group_name& group);

struct lane_update {
  group_name parent;
  group_name lane;
  lane_alteration change{};
};
planned_change plan_lane_update(admin& cluster, const lane_update& request);

planned_change plan_group_deletion(admin& cluster, const group_name& group);

/// Deletes the group's offsets in one topic.
planned_change plan_offset_removal(admin& cluster, const group_name& group,
                                   const topic_name& topic);

} // namespace cafmq
