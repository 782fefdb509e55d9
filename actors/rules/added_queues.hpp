#pragma once

#include <string_view>
#include <vector>

#include "messages/group_progress.hpp"
#include "messages/queue_position.hpp"
#include "messages/topic.hpp"

// A group reads a queue from its start if it read the topic before that queue was added. The broker
// stores offset 0 for it when the queue appears, so no consumer ever chooses a start there.

namespace cafmq {

/// With another broker's name, an attribute of the topic that is named like the cluster. That
/// broker's groups have their offsets in all topics that were created here up to this time.
inline constexpr std::string_view groups_started_prefix = "cafmq.groupsStarted.";

/// 0 if there is no such attribute.
wall_time_ms groups_started_until(const topic_config& cluster_topic, const broker_name& other);

/// Offset 0 in each queue that `now` has and `before` lacks. `before` is null for a new topic.
std::vector<queue_position> added_queues(const topic_config* before, const topic_config& now);

/// Those of `added` in which the group has no offset, although it has one in their topic.
std::vector<queue_position> missing_starts(const group_progress& group,
                                           const std::vector<queue_position>& added);

/// The topics of `own` that the other broker had first. Both lists are sorted.
std::vector<topic_config> topics_added_later(const std::vector<topic_config>& own,
                                             const std::vector<topic_config>& other);

} // namespace cafmq
