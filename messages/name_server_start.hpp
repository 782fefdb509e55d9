#pragma once

#include "messages/handles/typed_handle.hpp"
#include "messages/message_carrier.hpp"

namespace cafmq {

/// A name server starts without routes. It returns this request when the running brokers have had
/// time to register: only then does a missing route mean that there is no such topic.
struct await_registrations {};

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::await_registrations)
