#include "actors/broker/dispatch/broker_confirmations_actor.hpp"

#include <caf/actor_cast.hpp>

#include "actors/rules/confirmation.hpp"
#include "actors/support/log.hpp"
#include "actors/support/request_actor.hpp"

namespace cafmq::front_door {

void confirm_records(pointer self, const confirmation& then) {
  make_request(self, caf::actor_cast<metadata_writer_handle>(self->state.parts.commit_log),
               caf::infinite, confirm_log{})
    .then([then](const send_receipt& receipt) { then(refusal_in(receipt)); }, then);
}

void confirm_definitions(pointer self, const confirmation& then) {
  make_request(self, history_of(self->state), caf::infinite, confirm_metadata{})
    .then(
      [then](const send_receipt& receipt) {
        if (receipt.status == send_status::flush_slave_timeout)
          log::warn("topic-change-not-copied",
                    "a slave has not confirmed a change of topics, groups or settings in time");
        then({});
      },
      then);
}

} // namespace cafmq::front_door
