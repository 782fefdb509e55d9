#pragma once

#include "actors/broker/consumer_group/consumer_group_state_actor.hpp"

namespace cafmq::consumers {

/// An operator moves the group. Queues that members have are asked back first.
caf::result<offsets_committed> reset(pointer self, const reset_offsets& request);

/// The actor ends, so it responds to those that are not confirmed yet.
void abandon_resets(pointer self);

/// Nobody is to get these queues before they are where the operator wants them.
void keep_from_members(const consumer_group_state& state,
                       std::map<local_queue, group_member>& wanted);

/// Queues may be free now. True when some were moved, and can be shared out.
bool move_free_queues(pointer self);

} // namespace cafmq::consumers
