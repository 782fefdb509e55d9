#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "messages/group_start.hpp"
#include "messages/ids.hpp"
#include "messages/subscription.hpp"
#include "messages/wire.hpp"

namespace cafmq {

struct exponential_delays {
  std::int64_t initial_ms = 5'000;
  std::int64_t max_ms = 7'200'000;
  std::int64_t multiplier = 2;

  bool operator==(const exponential_delays&) const = default;
};
CAFMQ_WIRE(exponential_delays)

/// How long a failed message waits before its next delivery (RocketMQ: GroupRetryPolicy.java).
struct retry_policy {
  bool is_exponential = false; ///< which of the next two applies
  std::optional<exponential_delays> exponential{};
  std::vector<std::int64_t> customized_ms{}; ///< empty: none is set

  bool operator==(const retry_policy&) const = default;
};
CAFMQ_WIRE(retry_policy)

/// How members consume a topic if they leave the choice of their queues to the broker.
struct request_mode {
  bool pops = true;
  /// A member also pops the queues of this many others; 0 or less: all queues.
  std::int32_t shared_members = 0;

  bool operator==(const request_mode&) const = default;
};
CAFMQ_WIRE(request_mode)

/// Messages that a group has never got, because it began behind them or was reset past them.
struct skipped_range {
  topic_name topic;
  queue_id queue;
  queue_offset from;
  queue_offset end;
  wall_time_ms at = 0; ///< messages that were stored later belong to another topic of this name

  bool operator==(const skipped_range&) const = default;
};
CAFMQ_WIRE(skipped_range)

/// Messages that a group had consumed, or had failed with, when it was reset.
struct finished_range {
  queue_offset from;
  queue_offset end;
  bool is_certain = true; ///< false: any of them may have been unfinished

  bool operator==(const finished_range&) const = default;
};
CAFMQ_WIRE(finished_range)

/// A reset of a group in one queue.
struct past_reset {
  topic_name topic;
  queue_id queue;
  queue_offset to;
  wall_time_ms at = 0;
  /// Ascending. Only those that the reset has put ahead of the group again, or has skipped.
  std::vector<finished_range> finished{};

  bool operator==(const past_reset&) const = default;
};
CAFMQ_WIRE(past_reset)

/// Dead letters that an operator has resent or discarded.
struct settled_range {
  queue_id queue;
  queue_offset from;
  queue_offset end;
  bool is_discarded = false;

  bool operator==(const settled_range&) const = default;
};
CAFMQ_WIRE(settled_range)

struct settled_dead_letters {
  std::vector<settled_range> ranges{}; ///< by queue and offset, and disjoint
  /// Later dead letters are not meant, even if a lost end of the log or a deletion of their topic
  /// has given them the same offsets.
  wall_time_ms stored_until = 0;

  bool operator==(const settled_dead_letters&) const = default;
};
CAFMQ_WIRE(settled_dead_letters)

/// What a broker has learned from a group's consumers, and must know while they are away.
struct observed_consumers {
  bool is_ordered = false; ///< they lock queues, or pop in order next to a lane
  /// The last subscriptions that select messages, by topic and without their versions.
  std::vector<subscription> filters{};
  std::vector<skipped_range> skipped{}; ///< the newest ones
  bool pops_fifo_topic = false;         ///< so its lanes and its retry topic keep the order
  /// While its members subscribe to different messages: the subscriptions of all. Else empty.
  std::vector<subscription> selections{};
  group_start start{}; ///< brokers take it from each other
  settled_dead_letters dead_letters{};
  /// When the group's retry or dead-letter topic was deleted last; 0: never. The messages that had
  /// failed would otherwise seem consumed.
  wall_time_ms failures_deleted_at = 0;
  std::vector<past_reset> resets{}; ///< the newest ones, in their order
  // The times of the newest entries that `skipped` and `resets` have dropped; 0: none.
  wall_time_ms skips_forgotten_until = 0;
  wall_time_ms resets_forgotten_until = 0;

  bool operator==(const observed_consumers&) const = default;
};
CAFMQ_WIRE(observed_consumers)

/// The settings of a consumer group (RocketMQ: SubscriptionGroupConfig.java).
struct group_settings {
  bool consume_enable = true;           ///< false: the group may not pull
  bool consume_broadcast_enable = true; ///< false: no broadcasting members
  std::int32_t retry_queues = 1;
  std::int32_t retry_times_max = 16;

  bool consume_orderly = false; ///< each pop is ordered by message group
  retry_policy retries{};
  bool notifies_members = true; ///< remoting members are told when the others change
  /// With slaveReadEnable: the replica to pull new messages from, and the one for old messages.
  std::int64_t usual_replica = 0;
  std::int64_t slow_replica = 1;
  std::map<std::string, std::string> attributes{};
  std::map<topic_name, request_mode> request_modes{};
  // Only tools read these, as with Apache.
  bool consume_from_min_enable = true;
  std::int32_t sys_flag = 0;
  std::int32_t consume_timeout_minutes = 15;
  std::optional<std::vector<subscription>> declared_subscriptions{};
  /// The group was deleted, and its offsets are kept for a later group of this name.
  bool is_deleted = false;
  /// Counts the changes that were meant for all brokers, so that one that missed some notices.
  std::int64_t revision = 0;
  /// Of a group with lanes, as in lane_json.hpp. Each broker name has its own.
  std::string lane_history{};
  observed_consumers observed{}; ///< likewise of one broker name

  bool operator==(const group_settings&) const = default;
};
CAFMQ_WIRE(group_settings)

// Attributes of a lite group (RocketMQ: SubscriptionGroupAttributes.java).
inline constexpr const char* lite_parent_attribute = "lite.bind.topic";

inline constexpr const char* lite_model_attribute = "lite.sub.model";

inline constexpr const char* lite_model_shared = "Shared";

inline constexpr const char* lite_model_exclusive = "Exclusive";

} // namespace cafmq
