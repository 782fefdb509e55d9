#pragma once

#include <caf/expected.hpp>
#include <caf/fwd.hpp>
#include <functional>
#include <vector>

#include "actors/client/client_news.hpp"
#include "actors/client/consumer/shared_batch.hpp"
#include "actors/support/ports.hpp"
#include "config/client_config.hpp"
#include "messages/client.hpp"
#include "messages/client_consuming.hpp"

namespace cafmq {

/// What a consumer actor is given. One of `listener` and `listen` hears the messages.
struct consumer_parts {
  consumer_config config;
  client_handle client;
  client_id id;
  std::vector<subscription> subscriptions;
  /// An actor of the application; it reads its batches with `for_each_message`. When it dies, the
  /// consumer leaves its group and ends.
  listener_handle listener;
  /// A program's own way to its listeners: it takes the batch without blocking. Each listener
  /// claims what it works on, and tells the batch what became of that.
  std::function<void(shared_batch_ptr)> listen;
  /// With `listen`: takes back what no listener has begun in a queue.
  std::function<std::vector<returned_part>(const message_queue&)> recall;
  /// With `listen`: called every few seconds, to look for calls that take too long.
  std::function<void()> look{};
  std::int32_t listener_threads = 1; ///< how many batches `listener` works on at once
  local_offset_handle local_offsets; ///< broadcasting: keeps the offsets; null: nobody does
  event_port tell = log_event;
  wall_clock clock;
  std::chrono::milliseconds heartbeat_interval{30'000};
  std::chrono::milliseconds request_limit{3'000}; ///< for requests that are no pulls
};

/// Starts a consumer: a member of its group that pulls messages and has its listener consume them,
/// until `close_consumer` or an exit message. Errors: subscription_parse_failed, invalid_parameter.
caf::expected<consumer_handle> spawn_consumer(caf::actor_system& system, consumer_parts parts);

} // namespace cafmq
