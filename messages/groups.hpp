#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "messages/ids.hpp"
#include "messages/inspect.hpp"
#include "messages/message.hpp"

namespace cafmq {

enum class message_model : std::uint8_t {
  clustering = 0,   ///< each message to one member of the group
  broadcasting = 1, ///< each message to every member
};

/// Where a group starts in a queue for which it has no committed offset.
enum class consume_from : std::uint8_t { last_offset = 0, first_offset = 1, timestamp = 2 };

/// How the expression of a subscription is to be read (RocketMQ: ExpressionType).
enum class expression_type : std::uint8_t {
  tag = 0,   ///< tags joined by ||, or * for all
  sql92 = 1, ///< a condition on the properties: "price > 10 AND region IS NOT NULL"
};

struct subscription {
  topic_name topic;
  std::string expression = "*";
  std::int64_t version = 0; ///< the newest version in a group wins
  expression_type type = expression_type::tag;

  bool operator==(const subscription&) const = default;
};
CAFMQ_INSPECT(subscription, topic, expression, version, type)

/// How the members of a group share its queues; names as RocketMQ's
/// AllocateMessageQueueStrategy.getName() gives them.
struct allocation {
  std::string strategy = "AVG"; ///< AVG, AVG_BY_CIRCLE, CONSISTENT_HASH, CONFIG, MACHINE_ROOM,
                                ///< `MACHINE_ROOM_NEARBY-<inner>`, NONE
  std::vector<message_queue> fixed_queues{}; ///< CONFIG: the queues of this member
  std::vector<std::string> rooms{};          ///< MACHINE_ROOM: rooms this group consumes from
  std::string own_room{}; ///< MACHINE_ROOM_NEARBY: where this member is; a broker's room is in its
                          ///< name, `room@name`

  bool operator==(const allocation&) const = default;
};
CAFMQ_INSPECT(allocation, strategy, fixed_queues, rooms, own_room)

struct exponential_delays {
  std::int64_t initial_ms = 5'000;
  std::int64_t max_ms = 7'200'000;
  std::int64_t multiplier = 2;

  bool operator==(const exponential_delays&) const = default;
};

/// How long a failed message waits before its next delivery (RocketMQ: GroupRetryPolicy.java).
struct retry_policy {
  bool is_exponential = false; ///< which of the next two applies
  std::optional<exponential_delays> exponential{};
  std::vector<std::int64_t> customized_ms{}; ///< empty: none is set

  bool operator==(const retry_policy&) const = default;
};

/// How members consume a topic if they leave the choice of their queues to the broker.
struct request_mode {
  bool pops = true;
  /// A member also pops the queues of this many others; 0 or less: all queues.
  std::int32_t shared_members = 0;

  bool operator==(const request_mode&) const = default;
};

/// Messages that a group has never got, because it began behind them or was reset past them.
struct skipped_range {
  topic_name topic;
  queue_id queue;
  queue_offset from;
  queue_offset end;
  wall_time_ms at = 0; ///< messages that were stored later belong to another topic of this name

  bool operator==(const skipped_range&) const = default;
};

/// What a broker has learned from a group's consumers, and must know while they are away.
struct observed_consumers {
  bool is_ordered = false; ///< they lock queues, or pop in order next to a lane
  /// The last subscriptions that select messages, by topic and without their versions.
  std::vector<subscription> filters{};
  std::vector<skipped_range> skipped{}; ///< the newest ones

  bool operator==(const observed_consumers&) const = default;
};

/// The settings of a consumer group (RocketMQ: SubscriptionGroupConfig.java).
struct group_settings {
  bool consume_enable = true;           ///< false: the group may not pull
  bool consume_broadcast_enable = true; ///< false: no broadcasting members
  std::int32_t retry_queues = 1;
  std::int32_t retry_times_max = 16;

  // These are stored and replicated, but native messages do not carry them.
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
CAFMQ_INSPECT(group_settings, consume_enable, consume_broadcast_enable, retry_queues,
              retry_times_max)

// Attributes of a lite group (RocketMQ: SubscriptionGroupAttributes.java).
inline constexpr const char* lite_parent_attribute = "lite.bind.topic";
inline constexpr const char* lite_model_attribute = "lite.sub.model";
inline constexpr const char* lite_model_shared = "Shared";
inline constexpr const char* lite_model_exclusive = "Exclusive";

/// A consumer joins its group on a broker; repeated, it is its heartbeat. The sender is monitored:
/// its death frees its queues at once; silence frees them after channelExpiredTimeout (120 s).
/// Clustering members are told their queues by `queue_assignment`. Strategy NONE (assign/seek
/// consumers) takes part in nothing but offsets. Answer: `group_joined`.
struct join_consumer_group {
  group_name group;
  client_id client;
  message_model model = message_model::clustering;
  consume_from from = consume_from::last_offset;
  bool orderly = false;
  std::vector<subscription> subscriptions;
  allocation sharing;
  bool notifies_members = true; ///< the broker fills it in; it stays in the process
  bool is_push_client = false;  ///< of the remoting protocol; likewise
  bool is_replayed = false;     ///< by a proxy, whose client may have gone; likewise
};
CAFMQ_INSPECT(join_consumer_group, group, client, model, from, orderly, subscriptions, sharing)

struct group_joined {
  std::int64_t assignment_revision =
    0; ///< newest `queue_assignment` sent to this member; lets it notice a lost one
  /// How often the broker wants to hear of its members; 0: as the client is set.
  std::chrono::milliseconds heartbeat{0};
  std::string warning{}; ///< a sentence, while members subscribe to different messages; else empty
};
CAFMQ_INSPECT(group_joined, assignment_revision, heartbeat, warning)

/// A broker asks a member to commit what it has consumed, because somebody looks at the group.
struct commit_wanted {
  group_name group;
  broker_name broker;
};
CAFMQ_INSPECT(commit_wanted, group, broker)

/// A broker tells a client that another one has joined the group under the same client id and took
/// its place. The last to join counts, as with RocketMQ.
struct member_replaced {
  group_name group;
  broker_name broker;
};
CAFMQ_INSPECT(member_replaced, group, broker)

/// A consumer leaves after it has committed; its queues go to the others at once. Answer:
/// `group_left`.
struct leave_consumer_group {
  group_name group;
  client_id client;
};
CAFMQ_INSPECT(leave_consumer_group, group, client)

struct group_left {};
CAFMQ_INSPECT_EMPTY(group_left)

struct assigned_queue {
  local_queue queue;
  queue_offset committed; ///< the group's committed offset, or no_offset
  queue_history history{};

  bool operator==(const assigned_queue&) const = default;
};
CAFMQ_INSPECT(assigned_queue, queue, committed, history)

/// A broker tells a member the whole list of its queues on that broker. Queues that are missing now
/// must be given back: stop, commit, then `release_queues`; the next owner gets them after that (or
/// after a limit).
struct queue_assignment {
  group_name group;
  broker_name broker;
  std::int64_t revision = 0; ///< grows per member; an older one that arrives late is ignored
  std::vector<assigned_queue> queues;
};
CAFMQ_INSPECT(queue_assignment, group, broker, revision, queues)

struct queue_position {
  local_queue queue;
  queue_offset offset; ///< next offset to consume
  queue_history history{};

  bool operator==(const queue_position&) const = default;
};
CAFMQ_INSPECT(queue_position, queue, offset, history)

/// A member has stopped consuming these queues; their offsets are committed with it (no_offset:
/// nothing to commit), as by `commit_offsets`.
struct release_queues {
  group_name group;
  client_id client;
  std::vector<queue_position> queues;
};
CAFMQ_INSPECT(release_queues, group, client, queues)

/// A member, or a tool, moves the group's offsets; the last writer wins, lower values too. Of a
/// member that shares queues only the offsets of its own and of free ones count; those in topics
/// that the broker does not have are dropped. Answer: `offsets_committed`. They are on disk within
/// flushConsumerOffsetInterval (5 s). Errors: group_not_exist, topic_not_exist (for none of them is
/// there a topic), system_busy.
struct commit_offsets {
  group_name group;
  client_id client;
  std::vector<queue_position> positions;
  /// A remoting client may have reached these at an earlier master. It stays in the process.
  bool may_be_carried = false;
};
CAFMQ_INSPECT(commit_offsets, group, client, positions)

struct offsets_committed {};
CAFMQ_INSPECT_EMPTY(offsets_committed)

/// Answer: `committed_offsets`, one a queue in the same order, no_offset where none is stored.
struct fetch_offsets {
  group_name group;
  std::vector<local_queue> queues;
};
CAFMQ_INSPECT(fetch_offsets, group, queues)

struct committed_offsets {
  std::vector<queue_position> positions;
};
CAFMQ_INSPECT(committed_offsets, positions)

/// An orderly member locks its queues before it consumes, and renews every 20 s. A locked queue is
/// taken from its owner only when nothing was heard of that for 60 s (RocketMQ:
/// RebalanceLockManager .java). Answer: `locked_queues`, those of the list that the member holds
/// now.
struct lock_queues {
  group_name group;
  client_id client;
  std::vector<local_queue> queues;
  /// It stays in the process. After this time the response comes without the new locks that still
  /// wait for the log; 0: the group's own limits apply.
  std::chrono::milliseconds wait_max{0};
};
CAFMQ_INSPECT(lock_queues, group, client, queues)

struct locked_queues {
  std::vector<local_queue> queues;
};
CAFMQ_INSPECT(locked_queues, queues)

struct unlock_queues {
  group_name group;
  client_id client;
  std::vector<local_queue> queues;
};
CAFMQ_INSPECT(unlock_queues, group, client, queues)

/// A producer joins its group on a broker; repeated, it is its heartbeat. Answer: `group_joined`.
struct join_producer_group {
  group_name group;
  client_id client;
  bool has_answers = false; ///< to `check_transactions`
  bool is_replayed = false; ///< as in `join_consumer_group`; it stays in the process
};
CAFMQ_INSPECT(join_producer_group, group, client, has_answers)

struct leave_producer_group {
  group_name group;
  client_id client;
};
CAFMQ_INSPECT(leave_producer_group, group, client)

} // namespace cafmq
