#pragma once

#include "actors/broker/consumer_group/consumer_group_state_actor.hpp"
#include "actors/broker/protocol/group_messages.hpp"

namespace cafmq::consumers {

// What a consumer group shows to those who look at it. `fresh`: its members are asked to commit
// first.

caf::result<group_publication> publish(pointer self, bool fresh);
/// For the broker itself, which needs members and offsets. Observers ask the lag monitor.
caf::result<group_description> describe(pointer self, bool fresh);
caf::result<group_summary> summarize(pointer self, bool fresh);

/// A member has committed, or is none any more.
void settle_commit(pointer self, const group_member& who);
/// Shows the group to those who wait, as it is now.
void end_round(pointer self);

/// With what pop consumers have finished so far.
committed_offsets offsets_in(pointer self, const std::vector<local_queue>& queues);

unfinished_messages unfinished_in(pointer self, const get_unfinished& request);

} // namespace cafmq::consumers
