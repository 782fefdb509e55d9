#pragma once

#include <vector>

#include "messages/ids.hpp"
#include "messages/queue_position.hpp"
#include "messages/wire.hpp"

namespace cafmq {

/// An operator moves the group. Members that have these queues give them back first, so that no
/// commit of theirs undoes it, and go on where it says. Answer: `offsets_committed`, when the group
/// is there. Errors: group_not_exist, topic_not_exist; no_permission, while a member has chosen
/// such a queue by itself.
struct reset_offsets {
  group_name group;
  std::vector<queue_position> positions;
};
CAFMQ_WIRE(reset_offsets)

} // namespace cafmq
