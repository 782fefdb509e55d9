#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "messages/ids.hpp"
#include "messages/wire.hpp"

namespace cafmq {

// Changes of a running cluster: settings, draining a broker, the set of controllers.

enum class drain_phase : std::uint8_t {
  none,
  preparing,   ///< the target gets the topics and groups that it lacks
  withdrawing, ///< routes show the broker as read-only; it still takes sends from stale routes
  closed,      ///< it refuses sends, and moves what waits
};

/// To a master that had a topic first. Response: `broadcast_member_list`.
struct list_broadcast_members {};
CAFMQ_WIRE(list_broadcast_members)

struct broadcast_subscription {
  group_name group;
  client_id client;
  topic_name topic;
  wall_time_ms since = 0; ///< when the broker first recorded it; 0: unknown
};
CAFMQ_WIRE(broadcast_subscription)

struct broadcast_member_list {
  std::vector<broadcast_subscription> subscriptions; ///< also of members that are offline
};
CAFMQ_WIRE(broadcast_member_list)

struct controller_member {
  std::int64_t id = 0;
  std::string address;

  bool operator==(const controller_member&) const = default;
};
CAFMQ_WIRE(controller_member)

/// A controller to the brokers that report to it.
struct controllers_changed {
  std::int64_t generation = 0;
  std::vector<std::string> addresses;
};
CAFMQ_WIRE(controllers_changed)

} // namespace cafmq
