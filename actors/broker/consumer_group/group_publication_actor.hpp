#pragma once

#include "actors/broker/consumer_group/consumer_group_state_actor.hpp"

namespace cafmq::consumers {

/// The group as it is now.
std::shared_ptr<const published_group> publication_of(pointer self);

/// As `published_queue::first_retained`.
queue_offset first_retained_in(pointer self, const local_queue& queue);

} // namespace cafmq::consumers
