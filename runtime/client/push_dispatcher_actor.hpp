#pragma once

#include <caf/actor.hpp>
#include <memory>

#include "actors/client/consumer/consumer_actor.hpp"
#include "runtime/client/message_listener.hpp"

namespace cafmq {

class message_trace;

/// Splits the batches of a consumer into requests to `listener`, and reports the outcomes. It
/// enters itself into `consumer`. It exits with the listener, and the consumer exits with it.
caf::actor spawn_push_dispatcher(caf::actor_system& system, consumer_parts& consumer,
                                 const any_listener& listener,
                                 const std::weak_ptr<message_trace>& trace);

} // namespace cafmq
