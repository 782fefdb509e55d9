#pragma once

#include <caf/expected.hpp>
#include <caf/fwd.hpp>
#include <chrono>
#include <vector>

#include "config/client_config.hpp"
#include "messages/client.hpp"
#include "messages/client_popping.hpp"

namespace cafmq {

/// What a simple consumer is given.
struct simple_consumer_parts {
  simple_consumer_config config;
  client_handle client;
  client_id id;
  std::vector<subscription> subscriptions;
  std::chrono::milliseconds heartbeat_interval{30'000};
  std::chrono::milliseconds request_limit{3'000}; ///< for an answer that waits for nothing
};

/// Starts a simple consumer: a member of its group that owns no queues, gets messages when it asks
/// for some, and says of each what became of it. It ends with `close_consumer` or an exit message.
/// Errors: subscription_parse_failed.
caf::expected<simple_consumer_handle> spawn_simple_consumer(caf::actor_system& system,
                                                            simple_consumer_parts parts);

} // namespace cafmq
