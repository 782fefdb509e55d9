#pragma once

#include "actors/broker/dispatch/broker_state_actor.hpp"

namespace cafmq::front_door {

/// Makes `state::lanes` and `state::layouts`, and what they need. Pre: the topics and groups are
/// loaded.
void begin_coordinators(pointer self);

} // namespace cafmq::front_door
