#pragma once

#include "actors/broker/dispatch/broker_state_actor.hpp"

namespace cafmq::front_door {

/// Creates the classes that run in the broker's actor, and connects their ports. It moves the
/// stored topics and groups out of `state::parts`.
void begin_coordinators(pointer self);

/// The topic was created, changed or removed, or the broker's permission has changed.
void apply_topic_change(pointer self, const topic_name& topic);

} // namespace cafmq::front_door
