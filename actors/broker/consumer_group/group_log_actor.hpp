#pragma once

#include "actors/broker/consumer_group/consumer_group_state_actor.hpp"

// Responses that wait for the log. Ordinary commits and acknowledgements do not.

namespace cafmq::consumers {

/// Returns its key in `waiting_requests::for_log`. `done` gets an error if the actor ends first.
std::uint64_t add_waiter(pointer self, log_waiter done);

/// Saves the group, and calls `done` when that is as safe as an acknowledged send. For operators'
/// changes. Errors: io_error, outcome_unknown.
void await_stored(pointer self, log_waiter done);

/// Error: system_busy on an acting slave with lockInStrictMode. It renews no locks either, because
/// they expire at its master.
caf::error check_may_grant(const consumer_group_state& state);

/// For locks, start positions and first pops: calls `done` when they are synced, and no replica can
/// be elected without them. Errors: system_busy, after a long wait or if the disk takes no
/// write; outcome_unknown, if this may no longer be the master.
/// A positive `wait_max` shortens the wait of `done`, while the confirmation goes on.
void await_grants(pointer self, log_waiter done, std::chrono::milliseconds wait_max = {});
void end_wait(pointer self, const end_grant_wait& reminder);
void retry_grants(pointer self, const confirm_again& attempt);

/// Responds to the current request with `make()` after `await_grants`.
template <class Make>
auto respond_when_granted(pointer self, Make make) {
  auto promise = self->make_response_promise<decltype(make())>();
  await_grants(self, [promise, make = std::move(make)](const caf::error& why) mutable {
    why ? promise.deliver(why) : promise.deliver(make());
  });
  return promise;
}

/// The actor ends, so all requests that wait for a reset, the log or messages fail.
void abandon_waiters(pointer self);

} // namespace cafmq::consumers
