#pragma once

#include <functional>

#include "actors/broker/dispatch/broker_state_actor.hpp"

namespace cafmq::front_door {

/// Gives the groups of a topic offset 0 in the queues that `changes` add to it. `save` follows, so
/// a log that has the queues has those offsets, too. Nothing follows if the role changes meanwhile.
void start_groups_in_added_queues(pointer self, const topic_changes& changes,
                                  const std::function<void(const caf::error&)>& save);

} // namespace cafmq::front_door
