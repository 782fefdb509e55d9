#pragma once

#include "actors/broker/dispatch/broker_state_actor.hpp"

// The order of message groups while the queues of a FIFO topic change (decision 0031).

namespace cafmq::front_door {

void begin_ordering(pointer self);
/// The topic was created, changed or deleted here.
void refresh_layout(pointer self, const topic_name& topic);
/// Call it on each tick.
void tend_layouts(pointer self);
void take_reminder(pointer self, const ordering_reminder& due);
/// False when the dead actor was not another broker.
bool forget_peer(const state& broker, const caf::actor_addr& who);
/// Whether the other brokers have adopted this one's present share of each topic.
bool are_layouts_settled(const state& broker);

/// A layout error, unless the sender has used the agreed layout or none.
caf::error check_layout(pointer self, const send_batch& batch);
caf::result<layout_report> report_layout(pointer self, const get_layout& request);

bool may_meet_barrier(const state& broker, const pull_messages& pull);
/// Responds to a pull, without the messages that must wait for earlier ones in other queues or
/// other lanes.
void deliver_in_order(pointer self, const pull_messages& pull, pulled_messages found,
                      const caf::typed_response_promise<pulled_messages>& promise);

} // namespace cafmq::front_door
