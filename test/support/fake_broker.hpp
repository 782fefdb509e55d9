#pragma once

#include <caf/expected.hpp>
#include <caf/fwd.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "messages/groups.hpp"
#include "messages/handles/broker.hpp"
#include "messages/handles/name_server.hpp"
#include "messages/producing.hpp"
#include "messages/send_receipt.hpp"
#include "messages/topic_route.hpp"

namespace cafmq::test {

/// One queue of the topic "orders", and the group that consumes it, at a fake broker.
struct fake_queue {
  bool is_led = true;     ///< false: whoever joins or commits is told is_slave
  std::int64_t begin = 0; ///< of the messages
  std::int64_t end = 0;
  std::int64_t committed = no_offset.value;
  queue_history history{1, 1};
  /// Messages before this are old: the next pull had better go to the slave with the id 1.
  std::int64_t old_end = 0;

  std::int64_t revision = 0; ///< of assignments
  int joins = 0;
  int pulls = 0;
};

/// What a fake broker has been asked, and how it answers sends. Shared by the test and the actor.
struct fake_broker_script {
  /// Answers a batch; without it each is stored at once. nullopt: no answer, ever.
  std::function<std::optional<caf::expected<send_receipt>>(const send_batch&)> on_send;
  bool keep_batches = true;
  std::optional<fake_queue> queue;        ///< without it consumers are refused
  std::chrono::milliseconds heartbeat{0}; ///< that members are asked for

  std::vector<send_batch> batches; ///< every one received, in order
  std::vector<join_producer_group> joined;
  std::vector<leave_producer_group> left;
  std::int64_t records = 0; ///< stored
  std::int64_t bytes = 0;
};

/// A broker that stores nothing: it answers sends and consumers as its script says and other
/// requests with no_permission.
broker_handle spawn_fake_broker(caf::actor_system& system,
                                std::shared_ptr<fake_broker_script> script);

/// A name server that answers every question for a route with the one route it is given, under the
/// asked topic's name.
name_server_handle spawn_fake_name_server(caf::actor_system& system, topic_route route);

} // namespace cafmq::test
