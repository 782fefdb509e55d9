#pragma once

#include "actors/broker/dispatch/broker_state_actor.hpp"

// Rate limits of consumer groups. A request waits for its turn before anything is read for it.

namespace cafmq::front_door {

std::shared_ptr<rate_limit_state> make_rate_limit_state();

// As `take_pull`, `take_pop` and `take_lite_pop`.
caf::result<pulled_messages> limit_pull(pointer self, pull_messages& request);
caf::result<popped_messages> limit_pop(pointer self, pop_messages& request);
caf::result<popped_lite> limit_lite_pop(pointer self, pop_lite& request);

/// Who has sent the current request, even if it has waited for its turn since; 0: nobody.
caf::actor_id original_sender(pointer self);

group_demand demand_of(const state& broker, const group_name& group);

} // namespace cafmq::front_door
