#pragma once

#include <functional>
#include <span>

#include "actors/client/producer/message_producer.hpp"
#include "actors/client/producer/producer_actor.hpp"

namespace cafmq {

/// Traces what actors send through a producer. Empty functions trace nothing.
struct send_tracer {
  /// Takes the results; none if the send has failed.
  using completion = std::function<void(std::span<const send_result>)>;

  std::function<completion(std::span<const message>, bool half)> sending{};
  std::function<void(const end_transaction&)> ending{};
};

/// How a producer treats the sends in its mailbox.
struct actor_send_options {
  /// A full buffer refuses them, because an actor cannot be blocked.
  bool is_bounded = false;
  /// They wait for a slow broker or a quota, in order, as the buffered sends of an outbox do. Only
  /// for a producer without an outbox.
  bool waits_for_broker = false;
  send_tracer tracer{};
  client_id reply_address{}; ///< the id by which brokers know its connection; empty: `parts.id`
};

message_producer spawn_producer(caf::actor_system& system, producer_parts parts,
                                actor_send_options options);

} // namespace cafmq
