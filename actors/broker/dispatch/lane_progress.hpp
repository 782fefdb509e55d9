#pragma once

#include <map>
#include <set>
#include <vector>

#include "actors/broker/dispatch/lane_family.hpp"

// How a master keeps the history of a group's lanes.

namespace cafmq {

/// Of a family. The lanes were described before the parent.
using group_descriptions = std::map<group_name, group_description>;

/// Null if the group has neither an offset nor a subscription there.
const group_queue* queue_in(const group_description& group, const local_queue& queue);
/// `ends`: by queue id.
bool has_finished_before(const group_description& group, const topic_name& topic,
                         const std::vector<std::int64_t>& ends);

/// The rules in force apply to the topic from these offsets on.
void begin_period(lane_history& history, const topic_config& topic,
                  std::vector<std::int64_t> offsets);

/// Notes the lanes that have finished a period, and drops the periods that no group needs.
/// `awaits_retries`: the parent must not overtake what was handed over to it.
void retire_periods(lane_history& history, const topic_config& topic, const group_name& parent,
                    const group_descriptions& groups, bool awaits_retries);

} // namespace cafmq
