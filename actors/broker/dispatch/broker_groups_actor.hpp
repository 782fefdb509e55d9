#pragma once

#include <caf/actor_addr.hpp>
#include <functional>
#include <map>

#include "actors/broker/dispatch/broker_state_actor.hpp"
#include "messages/admin/group_configuration.hpp"

namespace cafmq::front_door {

/// `on_disk`: the groups that the broker knows from its last run.
std::shared_ptr<group_desk> make_group_desk(std::map<group_name, group_settings> on_disk);

caf::result<group_joined> join_consumers(pointer self, const join_consumer_group& request);
caf::result<group_left> leave_consumers(pointer self, const leave_consumer_group& request);
void take_release(pointer self, const release_queues& notice);
void take_unlock(pointer self, const unlock_queues& notice);
caf::result<offsets_committed> take_commit(pointer self, const commit_offsets& request);
/// Also of a group that is not there yet: it begins where that says.
caf::result<offsets_committed> take_reset(pointer self, const reset_offsets& request);
caf::result<committed_offsets> ask_offsets(pointer self, const fetch_offsets& request);
caf::result<locked_queues> take_lock(pointer self, const lock_queues& request);
caf::result<popped_settled> take_settling(pointer self, settle_popped& request);
caf::result<group_updated> take_group_configuration(pointer self, const configure_group& request);
caf::result<group_joined> join_producers(pointer self, const join_producer_group& request);
caf::result<group_joined> join_producers_as_user(pointer self, const join_as_user& request);
caf::result<group_left> leave_producers(pointer self, const leave_producer_group& request);
void end_producer_group(pointer self, const producer_group_empty& idle);
caf::result<offsets_committed> take_topic_removal(pointer self, const remove_group_topic& request);
/// Unless forced, not while it has members. After an error the group is still there, maybe without
/// its offsets, and can be deleted again.
caf::result<group_deleted> remove_group(pointer self, const delete_group& request);

/// Null for a group that is not on disk here.
const group_settings* settings_of(const state& broker, const group_name& group);
/// It was deleted without its offsets. These alone do not bring it back.
bool was_deleted(const state& broker, const group_name& group);

/// Gives the group's actor to `go_on`; it is made first where there is none.
void with_group(pointer self, const group_name& group,
                std::function<void(const caf::expected<consumer_group_handle>&)> go_on);

caf::error no_group(const state& broker, const group_name& group);
caf::error being_deleted(const state& broker, const group_name& group);

/// Consumer groups on disk.
std::int32_t known_groups(const state& broker);
/// The group has a consumer that keeps an order. Barriers hold for it from now on.
/// This and the next one invalidate pointers to the group's settings.
void note_ordered_consumer(pointer self, const group_name& group);
/// Stores the filters of a member that has joined.
void note_subscriptions(pointer self, const join_consumer_group& joined);
void save_filters(pointer self, const group_name& group);
/// An unknown group pulls and may: from now on it is known.
void remember_group(pointer self, const group_name& group);
/// A topic was deleted here: all groups forget their offsets in it.
void forget_offsets_in(pointer self, const topic_name& topic);
/// False when the dead actor was not a group.
bool bury_group(pointer self, const caf::actor_addr& who);

} // namespace cafmq::front_door
