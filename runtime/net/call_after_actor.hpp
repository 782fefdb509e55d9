#pragma once

#include <chrono>
#include <functional>

#include "actors/support/request_actor.hpp"

namespace cafmq {

/// The timeout of a request that is never sent is a timer that needs no message of the actor.
inline void call_after(caf::scheduled_actor* self, std::chrono::milliseconds delay,
                       const std::function<void()>& action) {
  const auto id = self->new_request_id(caf::message_priority::normal);
  self->request_response_timeout(caf::duration{delay}, id);
  pending_response<caf::unit_t>{self, id.response_id()}.then([](const caf::unit_t&) {},
                                                             [=](const caf::error&) { action(); });
}

} // namespace cafmq
