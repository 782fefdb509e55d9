#pragma once

#include "actors/broker/consumer_group/consumer_group_state_actor.hpp"
#include "actors/broker/protocol/group_messages.hpp"

namespace cafmq::consumers {

void prepare_as_lane(pointer self, const prepare_lane& request);

} // namespace cafmq::consumers
