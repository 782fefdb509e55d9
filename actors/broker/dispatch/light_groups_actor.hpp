#pragma once

#include "actors/broker/dispatch/broker_state_actor.hpp"

namespace cafmq::front_door {

/// A `%LMQ%` group that has only offsets: no settings, members or actor. MQTT has one for each
/// client. It becomes an ordinary group when a consumer joins it or pops for it.
bool is_light_group(const state& broker, const group_name& group);

/// Errors: topic_not_exist, invalid_parameter, system_busy.
caf::result<offsets_committed> commit_light_group(pointer self, const commit_offsets& request);

} // namespace cafmq::front_door
