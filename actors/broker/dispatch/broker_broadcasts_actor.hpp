#pragma once

#include "actors/broker/dispatch/broker_state_actor.hpp"

namespace cafmq::front_door {

/// Call it after the request was passed to its group.
void note_broadcast_join(pointer self, const join_consumer_group& joined,
                         const caf::actor_addr& sender);
void note_broadcast_pull(const state& broker, const pull_messages& pull);
/// True: it is a broadcasting member's response to `commit_wanted`, and no offset of its group.
bool take_broadcast_report(pointer self, const commit_offsets& report);
void forget_broadcast_positions(const state& broker, const group_name& group,
                                const topic_name& topic);
caf::result<broadcast_member_list> list_broadcasters(pointer self,
                                                     const list_broadcast_members& request);

/// For a `describe_group` that is `fresh`. The queues of a broadcasting group have the position of
/// their slowest member, and an owner while a running one is behind. The members are asked for the
/// next request.
caf::result<group_description> describe_with_broadcasts(pointer self,
                                                        const lag_monitor_handle& monitor,
                                                        const describe_group& request);

} // namespace cafmq::front_door
