#include "actors/broker/dispatch/broker_confirmations_actor.hpp"

#include "actors/broker/protocol/metadata_messages.hpp"
#include "actors/rules/confirmation.hpp"
#include "actors/support/log.hpp"
#include "actors/support/request_actor.hpp"

namespace cafmq::front_door {

void confirm_records(pointer self, const confirmation& then) {
  make_request(self, self->state.parts.commit_log, caf::infinite, confirm_log{})
    .then([then](const send_receipt& receipt) { then(refusal_in(receipt)); }, then);
}

void confirm_definitions(pointer self, const confirmation& then) {
  // The slaves of a new master need a moment to connect.
  constexpr std::chrono::milliseconds patience{1'000};
  const bool can_fail_over = !self->state.config.controller_addr.empty();
  make_request(self, self->state.parts.metadata_store, caf::infinite,
               confirm_metadata{can_fail_over ? patience : std::chrono::milliseconds{0}})
    .then(
      [=](const send_receipt& receipt) {
        if (receipt.status == send_status::flush_slave_timeout)
          log::warn("topic-change-not-copied",
                    "a slave has not confirmed a change of topics, groups or settings in time");
        if (!can_fail_over || !refusal_in(receipt)) return then({});
        then(make_error(errc::outcome_unknown,
                        "the change is in effect on the master of " + self->state.config.broker_name
                          + ", but too few replicas have it, so a failover may undo it; repeat the "
                            "command when the slaves are in sync"));
      },
      then);
}

} // namespace cafmq::front_door
