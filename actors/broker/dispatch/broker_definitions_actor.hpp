#pragma once

#include "actors/broker/dispatch/broker_state_actor.hpp"
#include "messages/admin/definitions.hpp"

namespace cafmq::front_door {

caf::result<broker_definitions> definitions_of(pointer self, const get_definitions& request);

} // namespace cafmq::front_door
