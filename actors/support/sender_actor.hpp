#pragma once

#include <caf/actor_addr.hpp>
#include <caf/local_actor.hpp>

namespace cafmq {

/// Of the message that `self` is handling; null if it has no sender.
inline caf::actor_addr sender_address(caf::local_actor* self) {
  const auto& sender = self->current_sender();
  return sender ? sender->address() : caf::actor_addr{};
}

} // namespace cafmq
