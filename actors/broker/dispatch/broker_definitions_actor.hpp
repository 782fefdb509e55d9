#pragma once

#include "actors/broker/dispatch/broker_state_actor.hpp"
#include "messages/admin/definitions.hpp"

namespace cafmq::front_door {

broker_definitions definitions_of(state& broker, const get_definitions& request);

} // namespace cafmq::front_door
