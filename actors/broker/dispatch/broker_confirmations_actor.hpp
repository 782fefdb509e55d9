#pragma once

#include <functional>

#include "actors/broker/dispatch/broker_state_actor.hpp"

namespace cafmq::front_door {

using confirmation = std::function<void(const caf::error&)>;

/// D27: `then` gets no error if all that the log holds now is as safe as a message with SEND_OK.
void confirm_records(pointer self, const confirmation& then);

/// For a change of topics, groups or settings. It waits for the replicas like a send, but stands
/// without them: an operator must be able to change a broker that lacks its slaves.
void confirm_definitions(pointer self, const confirmation& then);

/// Delivers `reply`, or the error.
template <class Promise, class Reply>
confirmation deliver_if_confirmed(Promise promise, Reply reply) {
  return [promise, reply = std::move(reply)](const caf::error& why) mutable {
    if (why)
      promise.deliver(why);
    else
      promise.deliver(std::move(reply));
  };
}

} // namespace cafmq::front_door
