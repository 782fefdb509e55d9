#pragma once

#include "actors/broker/consumer_group/consumer_group_state_actor.hpp"

namespace cafmq::consumers {

void prepare_as_lane(pointer self, const prepare_lane& request);

} // namespace cafmq::consumers
