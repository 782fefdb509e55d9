#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "messages/ids.hpp"
#include "messages/inspect.hpp"
#include "messages/producing.hpp"
#include "messages/topic.hpp"

namespace cafmq {

// Changes of a running cluster: settings, draining a broker, the set of controllers. Release 1.0
// knows none of these messages, so a node sends them only after an operator has asked for a change.

enum class drain_phase : std::uint8_t {
  none,
  preparing,   ///< the target gets the topics and groups that it lacks
  withdrawing, ///< routes show the broker as read-only; it still takes sends from stale routes
  closed,      ///< it refuses sends, and moves what waits
};

/// A draining broker to its target: timers, retries or dead letters that it has accepted. Response:
/// `send_receipt`.
struct adopt_messages {
  send_batch batch;
};
CAFMQ_INSPECT(adopt_messages, batch)

/// Likewise a group, unless the target has it. Response: `group_updated`.
struct adopt_group {
  group_name group;
  std::string json; ///< as in `group_config`
};
CAFMQ_INSPECT(adopt_group, group, json)

/// To a master that had a topic first. Response: `broadcast_member_list`.
struct list_broadcast_members {};
CAFMQ_INSPECT_EMPTY(list_broadcast_members)

struct broadcast_subscription {
  group_name group;
  client_id client;
  topic_name topic;
  wall_time_ms since = 0; ///< when the broker first recorded it; 0: unknown
};
CAFMQ_INSPECT(broadcast_subscription, group, client, topic, since)

struct broadcast_member_list {
  std::vector<broadcast_subscription> subscriptions; ///< also of members that are offline
};
CAFMQ_INSPECT(broadcast_member_list, subscriptions)

struct controller_member {
  std::int64_t id = 0;
  std::string address;

  bool operator==(const controller_member&) const = default;
};
CAFMQ_INSPECT(controller_member, id, address)

/// A controller to the brokers that report to it.
struct controllers_changed {
  std::int64_t generation = 0;
  std::vector<std::string> addresses;
};
CAFMQ_INSPECT(controllers_changed, generation, addresses)

} // namespace cafmq
