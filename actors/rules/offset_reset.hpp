#pragma once

#include <caf/error.hpp>
#include <variant>

#include "messages/group_target.hpp"
#include "messages/groups.hpp"
#include "messages/queue_bounds.hpp"

namespace cafmq {

/// Where a reset puts a group in one queue: an offset, or the broker's response to a request.
/// `no_offset`, also as that response, leaves the queue as it is.
using reset_plan = std::variant<queue_offset, search_offset, fetch_offsets>;

reset_plan plan_reset(const group_target& target, const message_queue& queue,
                      const queue_bounds& bounds);

/// The group that must exist, so that a mistyped name is refused. A copy may create `group`.
const group_name& required_group(const group_name& group, const group_target& target);

/// The error (invalid_parameter) for a reset that would move the group in no queue.
caf::error nothing_to_reset(const topic_name& topic, const group_target& target);

} // namespace cafmq
