#pragma once

#include "actors/broker/consumer_group/consumer_group_state_actor.hpp"

namespace cafmq::consumers {

/// Counts what the group has read for later pops. If all groups together have too much, it drops
/// what no waiting pop can get. Call it after the waiting pops were served.
void limit_read_ahead(consumer_group_state& state);

} // namespace cafmq::consumers
