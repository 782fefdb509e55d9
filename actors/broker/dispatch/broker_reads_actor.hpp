#pragma once

#include "actors/broker/dispatch/broker_state_actor.hpp"

// Checks pulls and pops, and grants them a `read_policy`. A plain pull goes to its queue, a plain
// pop to its group, and the others to the group's reader. No response returns to the broker.

namespace cafmq::front_door {

std::shared_ptr<read_table> make_read_table();

caf::result<pulled_messages> take_pull(pointer self, local_pull& pull);
caf::result<popped_messages> take_pop(pointer self, local_pop& request);
caf::result<popped_lite> take_lite_pop(pointer self, local_lite_pop& request);
caf::result<lite_topics_synced> take_lite_sync(pointer self, local_lite_sync& request);
caf::result<read_granted> grant_read(pointer self, const get_read_grant& request);

/// Starts it if there is none. The groups that the broker does not know share one.
group_reader_handle reader_of(pointer self, const group_name& group);
caf::result<other_demands> take_demand(pointer self, const exchange_demands& request);
group_demand demand_of(const state& broker, const group_name& group);

/// The settings of these groups were as given, and may have changed. Ends the waiting requests that
/// must obey the change.
void note_group_changes(pointer self, const std::map<group_name, group_settings>& before);
/// Likewise for a topic.
void note_topic_change(pointer self, const topic_name& topic);
void revoke_reads(const state& broker, const topic_name& topic);
void revoke_all_reads(const state& broker);
/// False: no pull waits in its queues.
bool was_pulled(const state& broker, const topic_name& topic);

void end_readers(pointer self);
/// False when the dead actor was not a reader.
bool bury_reader(const state& broker, const caf::actor_addr& who);

} // namespace cafmq::front_door
