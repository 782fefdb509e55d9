#pragma once

#include "actors/broker/protocol/local_broker_handle.hpp"
#include "actors/broker/protocol/read_messages.hpp"

namespace caf {
class actor_system;
class execution_unit;
} // namespace caf

namespace cafmq {

/// Starts the actor that serves those pulls and pops of a group whose policy is not plain. It owns
/// the group's rate limit. An exit message ends it, and refuses its requests with
/// service_not_available. `home`: where it runs; null: on the scheduler's workers.
group_reader_handle spawn_group_reader(caf::actor_system& system, caf::execution_unit* home,
                                       const group_name& group, const local_broker_handle& broker);

} // namespace cafmq
