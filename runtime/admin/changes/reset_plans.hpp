#pragma once

#include <optional>

#include "runtime/admin/admin.hpp"
#include "runtime/admin/changes/change_plan.hpp"

namespace cafmq {

struct group_reset {
  group_name group;
  topic_name topic;
  group_target target{};
};
/// Each broker refuses if the group has moved so far that a skip would be a replay, or the reverse.
planned_change plan_group_reset(admin& cluster, const group_reset& request);

struct message_skip {
  group_name group;
  message_queue queue;
  queue_offset offset; ///< of the message
};
/// Refuses unless that is the group's next message in the queue. It never moves the group back.
planned_change plan_message_skip(admin& cluster, const message_skip& request);

/// The oldest message of the queue that the group has not finished, and that its subscription and
/// lanes select. nullopt: there is none among the next few thousand. Throws `refused`.
std::optional<received_message> next_message_of(admin& cluster, const group_name& group,
                                                const message_queue& queue);

} // namespace cafmq
