#pragma once

#include <utility>

#include "actors/support/request_actor.hpp"
#include "messages/capabilities.hpp"
#include "messages/handles/broker.hpp"
#include "messages/ordering.hpp"

namespace cafmq {

/// Sends a batch with its layout, if the broker can take that.
template <class Self>
pending_response<send_receipt> request_send(Self self, const broker_handle& broker,
                                            capability_set capabilities, send_batch batch) {
  const auto layout = batch.layout;
  if (layout == 0 || !capabilities.has(capability::queue_layouts))
    return make_request(self, broker, caf::infinite, std::move(batch));
  return make_request(self, caf::actor_cast<ordering_handle>(broker), caf::infinite,
                      send_ordered{std::move(batch), layout});
}

} // namespace cafmq
