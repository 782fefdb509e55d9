#pragma once

#include "actors/broker/dispatch/broker_state_actor.hpp"

namespace cafmq::front_door {

/// Hands answers to the clients that have asked. They are stored, too.
void pass_replies(pointer self, const send_batch& batch);

} // namespace cafmq::front_door
