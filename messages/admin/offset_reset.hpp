#pragma once

#include <optional>
#include <vector>

#include "messages/ids.hpp"
#include "messages/queue_position.hpp"
#include "messages/wire.hpp"

namespace cafmq {

/// Where the group must be in a queue, so that a reset does what its plan has shown.
struct offset_condition {
  local_queue queue;
  queue_offset min;
  /// If it is set, the reset also keeps what a member commits while it gives the queue back.
  std::optional<queue_offset> max{};
};
CAFMQ_WIRE(offset_condition)

/// An operator moves the group. Members that have these queues give them back first, so that no
/// commit of theirs undoes it, and go on where it says. Answer: `offsets_committed`, when the group
/// is there. Errors: group_not_exist, topic_not_exist; no_permission, while a member has chosen
/// such a queue by itself; invalid_parameter, if a condition does not hold: no queue is reset.
struct reset_offsets {
  group_name group;
  std::vector<queue_position> positions;

  std::vector<offset_condition> conditions{};
};
CAFMQ_WIRE(reset_offsets)

} // namespace cafmq
