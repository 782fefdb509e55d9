#pragma once

#include <caf/send.hpp>
#include <vector>

#include "actors/client/consumer/consumer_actor.hpp"
#include "actors/client/producer/producer_actor.hpp"
#include "messages/client_popping.hpp"
#include "runtime/client/client_core.hpp"
#include "runtime/client/simple_consumer.hpp"

// What the blocking API and the actor API share: a client's routes, ids, clocks and log, given to
// its producers and consumers.

namespace cafmq {

message_producer start_producer(client_core& core, const producer_config& config,
                                actor_send_options options, outbox_port sends = {},
                                transaction_port transactions = {});

/// `parts` has the configuration, id, subscriptions and listener. Errors: as `spawn_consumer`.
caf::expected<consumer_handle> start_consumer(client_core& core, consumer_parts parts);

caf::expected<simple_consumer_handle>
start_simple_consumer(client_core& core, const simple_consumer_config& config, const client_id& id,
                      const std::vector<subscription>& subscriptions);

/// The messages that match the subscription, with their receipts.
std::vector<popped_message> messages_in(const received_batch& batch);

/// Stops `child` when `owner` exits, or at once if that could not be spawned.
template <class Child>
void stop_with(const caf::expected<consumer_handle>& owner, const Child& child) {
  auto stop = [child] { caf::anon_send_exit(child, caf::exit_reason::user_shutdown); };
  if (owner)
    (*owner)->attach_functor(stop);
  else
    stop();
}

} // namespace cafmq
