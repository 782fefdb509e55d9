#pragma once

#include <caf/actor_addr.hpp>
#include <caf/typed_response_promise.hpp>

#include "actors/broker/dispatch/broker_state_actor.hpp"

namespace cafmq::front_door {

std::shared_ptr<queue_desk> make_queue_desk();

caf::result<send_receipt> take_send(pointer self, local_send& batch);
/// A send that has waited, for a handover or for its layout.
void take_held(pointer self, local_send& batch, send_responder promise);
void take_oneway(pointer self, local_oneway& oneway);
/// A delayed message goes to its own queue. If that is gone, another queue of its topic gets it.
caf::result<send_receipt> take_due(pointer self, deliver_due& due);
/// Likewise for messages from a drained broker. The response waits until they are on the disk.
void take_moved(pointer self, local_send& batch, caf::typed_response_promise<send_receipt> promise);
/// The actor of a queue whose topic and id were checked. Error: system_busy.
caf::expected<message_queue_handle> queue_actor(pointer self, const topic_config& topic,
                                                queue_id id);
caf::result<queue_bounds> ask_bounds(pointer self, const get_queue_bounds& query);
caf::result<found_offset> ask_offset(pointer self, const search_offset& query);

// While the broker hands over, sends wait for what it will be.

/// They are taken, or refused, as the duty says now.
void release_sends(pointer self);
/// Refuses those that have waited for too long.
void expire_held_sends(pointer self, const caf::error& why);
void end_held_sends(pointer self, const caf::error& why);

/// Queues with an actor.
std::int32_t living_queues(const state& broker);
void end_queues(pointer self, const topic_name& topic);
void end_all_queues(pointer self);
/// The same, but queues without pulls only get no more requests. `end_retired_queues` ends them in
/// steps.
void retire_queues(pointer self);
void end_retired_queues(pointer self);
/// False when the dead actor was not a queue.
bool bury_queue(pointer self, const caf::actor_addr& who);

/// Calls `then` when the queues have taken all earlier pulls.
void flush_queues(pointer self, const topic_name& topic, const std::function<void()>& then);

/// The long polls of these groups get an empty response, in the queues from `first` on. Without
/// groups it ends all.
void end_pulls_in(pointer self, const topic_name& topic, queue_id first,
                  const std::set<group_name>& groups);

} // namespace cafmq::front_door
