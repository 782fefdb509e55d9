#pragma once

#include <functional>

#include "actors/broker/dispatch/broker_state_actor.hpp"

namespace cafmq::front_door {

using confirmation = std::function<void(const caf::error&)>;

/// D27: `then` gets no error if all that the log holds now is as safe as a message with SEND_OK.
void confirm_records(pointer self, const confirmation& then);

/// For a change of topics, groups or settings. It waits for the replicas like a send. Without them
/// the change stays in effect, so that an operator can repair the broker, and `then` gets
/// outcome_unknown if a failover could undo it. A request that repeats a change must wait, too.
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

/// The response to a request that changes nothing, because an earlier one has.
template <class Reply>
caf::result<Reply> when_confirmed(pointer self, Reply reply) {
  auto promise = self->make_response_promise<Reply>();
  confirm_definitions(self, deliver_if_confirmed(promise, std::move(reply)));
  return promise;
}

} // namespace cafmq::front_door
