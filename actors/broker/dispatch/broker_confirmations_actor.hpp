#pragma once

#include "actors/broker/dispatch/broker_state_actor.hpp"

namespace cafmq::front_door {

/// D27: `then` gets no error if all that the log holds now is as safe as a message with SEND_OK.
void confirm_records(pointer self, const confirmation& then);

/// For a change of topics, groups or settings. It waits for the replicas like a send. Without them
/// the change stays in effect, so that an operator can repair the broker, and `then` gets
/// outcome_unknown if a failover could undo it. A request that repeats a change must wait, too.
void confirm_definitions(pointer self, const confirmation& then);

} // namespace cafmq::front_door
