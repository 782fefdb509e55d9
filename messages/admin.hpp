#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "messages/byte_block.hpp"
#include "messages/consuming.hpp"
#include "messages/figures.hpp"
#include "messages/groups.hpp"
#include "messages/replication.hpp"
#include "messages/topic.hpp"

namespace cafmq {

/// Creates a topic on a broker or changes it; on disk before the answer `topic_changed`.
/// Errors: invalid_parameter, topic_exist_already (with `must_be_new`), no_permission (system
/// topic), io_error.
struct update_topic {
  topic_config config;
  bool must_be_new = false;
  /// Where set, it takes the place of `config.attributes`. It stays in the process.
  std::optional<attribute_changes> changes{};
};
CAFMQ_INSPECT(update_topic, config, must_be_new)

struct topic_changed {
  topic_config config; ///< as it stands now
};
CAFMQ_INSPECT(topic_changed, config)

/// Deletes a topic, its queues and all groups' offsets in them on a broker. Its records stay in the
/// log until retention. Answer: `topic_deleted`. After an io_error the topic is still there, maybe
/// without its messages, and can be deleted again.
struct delete_topic {
  topic_name topic;
};
CAFMQ_INSPECT(delete_topic, topic)

struct topic_deleted {};
CAFMQ_INSPECT_EMPTY(topic_deleted)

/// Answer: `topic_configs`, the broker's whole table or just `topic` when it is named.
struct get_topic_configs {
  topic_name topic;
};
CAFMQ_INSPECT(get_topic_configs, topic)

struct topic_configs {
  std::vector<topic_config> topics;
};
CAFMQ_INSPECT(topic_configs, topics)

/// Answer: `topic_stats`, of the queues that the topic has.
struct get_topic_stats {
  topic_name topic;
  /// Look at this many queues at least: those that were taken from the topic may hold messages.
  std::int32_t queues_min = 0;
};
CAFMQ_INSPECT(get_topic_stats, topic, queues_min)

struct queue_stats {
  queue_id queue;
  queue_bounds bounds;
};
CAFMQ_INSPECT(queue_stats, queue, bounds)

struct topic_stats {
  std::vector<queue_stats> queues;
};
CAFMQ_INSPECT(topic_stats, queues)

/// The broker to one of its groups. Answer: `group_summary`. `fresh`: members are asked to commit
/// first, which takes a moment; else offsets are up to 5 s old.
struct get_group_summary {
  bool fresh = false;
};
CAFMQ_INSPECT(get_group_summary, fresh)

/// Answer: `group_list`, every producer and consumer group the broker knows. `fresh` as above.
struct list_groups {
  bool fresh = false;
};
CAFMQ_INSPECT(list_groups, fresh)

/// Of two times, of which 0 is unknown.
constexpr wall_time_ms older(wall_time_ms one, wall_time_ms other) {
  return one == 0 || other == 0 ? std::max(one, other) : std::min(one, other);
}

/// What a group has not consumed yet of a topic, on one broker.
struct topic_lag {
  topic_name topic;
  std::int64_t messages = 0;
  wall_time_ms waiting_since = 0; ///< when the oldest of them was stored; 0: unknown

  // These stay in the process.
  std::int64_t ready = 0;       ///< of the messages: not yet read for a member
  wall_time_ms ready_since = 0; ///< when the oldest of these was stored; 0: unknown
};
CAFMQ_INSPECT(topic_lag, topic, messages, waiting_since)

struct group_summary {
  group_name group;
  bool consumers = true; ///< false: a producer group
  std::int32_t members = 0;
  message_model model = message_model::clustering;
  std::vector<subscription> subscriptions;
  std::int64_t lag = 0;               ///< messages on this broker that are not consumed yet
  wall_time_ms waiting_since = 0;     ///< when the oldest of them was stored; 0: there is none
  std::int32_t silent_members = 0;    ///< unheard for more than two heartbeats
  std::int32_t stuck_queues = 0;      ///< messages wait, and nothing was consumed for a minute
  std::int32_t subscription_sets = 1; ///< above 1: members disagree, and messages are lost
  std::vector<topic_lag> topics{};    ///< that it consumes here, sorted
  std::vector<client_id> clients{};   ///< its members, sorted
};
CAFMQ_INSPECT(group_summary, group, consumers, members, model, subscriptions, lag, waiting_since,
              silent_members, stuck_queues, subscription_sets, topics, clients)

struct group_list {
  std::vector<group_summary> groups;
};
CAFMQ_INSPECT(group_list, groups)

/// Answer: `group_description`. Error: group_not_exist.
struct describe_group {
  group_name group;
  bool fresh = false; ///< as in `get_group_summary`
};
CAFMQ_INSPECT(describe_group, group, fresh)

/// Creates a consumer group or changes it; on disk before the answer `group_updated`. Errors:
/// invalid_parameter, io_error.
struct update_group {
  group_name group;
  std::int32_t retry_times_max = -1; ///< below 0: stays
  std::int32_t consume_enable = -1;  ///< 0: the group may not consume, 1: it may; below 0: stays

  // These stay in the process.
  /// Replaces all settings but the attributes and the request modes.
  std::optional<group_settings> settings{};
  attribute_changes attributes{};
  std::map<topic_name, request_mode> request_modes{}; ///< those of other topics stay
  bool is_implicit = false; ///< an unknown group is created only with autoCreateSubscriptionGroup
  std::int32_t consume_orderly = -1;      ///< as `consume_enable`
  std::optional<std::int64_t> revision{}; ///< set if these are the settings of another broker
  std::optional<std::string> lane_history{};
};
CAFMQ_INSPECT(update_group, group, retry_times_max, consume_enable)

struct group_updated {
  group_settings settings; ///< as they are now
  bool is_new = false;
};
CAFMQ_INSPECT(group_updated, settings, is_new)

/// Answer: `group_config`, also from a slave. It creates no group. Earlier releases do not know it.
struct get_group_config {
  group_name group;
};
CAFMQ_INSPECT(get_group_config, group)

/// All settings of a group, as its entry in config/subscriptionGroup.json (see group_json.hpp).
struct group_config {
  std::string json; ///< empty: the broker has no such group
};
CAFMQ_INSPECT(group_config, json)

/// Deletes a consumer group with its offsets. Answer: `group_deleted`. Errors: group_not_exist,
/// no_permission while it has members.
struct delete_group {
  group_name group;

  // These stay in the process.
  bool keeps_offsets = false; ///< a later group of this name goes on there
  bool is_forced = false;     ///< also a group with members; an unknown one is no error
};
CAFMQ_INSPECT(delete_group, group)

struct group_deleted {};
CAFMQ_INSPECT_EMPTY(group_deleted)

struct member_summary {
  client_id client;
  std::vector<local_queue> queues; ///< its queues on this broker
  std::int64_t silent_ms = 0;      ///< since it was heard of last
  std::string subscriptions{};     ///< for people: "bills, orders (paid || shipped)"
};
CAFMQ_INSPECT(member_summary, client, queues, silent_ms, subscriptions)

struct group_queue {
  local_queue queue;
  client_id owner; ///< empty: nobody
  queue_offset committed;
  queue_offset max;
  queue_offset min;
  wall_time_ms waiting_since = 0; ///< when the oldest unconsumed message was stored; 0: none waits
  std::int64_t unmoved_ms = 0;    ///< since the offset moved last, while messages wait

  // These stay in the process.
  queue_offset given{};         ///< behind what was read for a member last
  wall_time_ms ready_since = 0; ///< when the message at `first_ready` was stored; 0: unknown

  /// The oldest message that is not consumed yet; `max` when there is none.
  queue_offset first_waiting() const { return std::min(std::max(committed, min), max); }
  std::int64_t lag() const { return max - first_waiting(); }
  /// The oldest message that no member has got yet; `max` when there is none.
  queue_offset first_ready() const { return std::clamp(given, first_waiting(), max); }
  bool is_locked = false; ///< by an orderly consumer
  /// Of `lag()`: the messages that are finished, or that the group's subscriptions or lanes
  /// exclude.
  std::int64_t excluded = 0;
};
CAFMQ_INSPECT(group_queue, queue, owner, committed, max, min, waiting_since, unmoved_ms)

/// How many messages in the last minute, hour and day, and since the start.
struct message_counts {
  std::int64_t minute = 0;
  std::int64_t hour = 0;
  std::int64_t day = 0;
  std::int64_t total = 0;

  /// Programs written for version 0.1 use it as a number.
  operator std::int64_t() const { return total; }
};
CAFMQ_INSPECT(message_counts, minute, hour, day, total)

struct group_description {
  group_summary summary;
  std::vector<member_summary> members;
  std::vector<group_queue> queues;
  std::map<topic_name, message_counts> consumed{};

  // These stay in the process.
  message_counts redelivered{}; ///< by pops
  bool reads_retries = false;   ///< its members subscribe to its retry topic
};
CAFMQ_INSPECT(group_description, summary, members, queues, consumed)

/// The record at a log position. Answer: `found_messages` with one record. Error:
/// message_not_found.
struct view_message {
  log_position position;
};
CAFMQ_INSPECT(view_message, position)

/// A message that waits for its delivery time is not to be delivered. Answer: `message_recalled`.
/// Errors: message_not_found, when none with this unique key waits here; invalid_parameter, when it
/// is due within a second.
struct recall_message {
  std::string unique_key;
  topic_name topic{}; ///< only a message for this topic; empty: any. It stays in the process
  /// When the sender says that it is due; 0: unknown. With it, a message is also recalled that the
  /// key index does not find. It stays in the process.
  wall_time_ms due = 0;
};
CAFMQ_INSPECT(recall_message, unique_key)

struct message_recalled {
  topic_name topic;     ///< where it would have come
  wall_time_ms due = 0; ///< and when
};
CAFMQ_INSPECT(message_recalled, topic, due)

/// Messages of a topic with a key, by the key index. Answer: `found_messages`; hash collisions are
/// still in it, the asker compares.
struct query_messages {
  topic_name topic; ///< empty: all topics; more than `count_max` messages are an error then
  std::string key;  ///< a message key or a unique key
  std::int32_t count_max = 32;
  wall_time_ms begin = 0;
  wall_time_ms end = INT64_MAX;
  bool skips_tier = false; ///< it stays in the process
  /// Prefers the newest message whose whole KEYS property is `key`. It stays in the process.
  bool wants_latest = false;
};
CAFMQ_INSPECT(query_messages, topic, key, count_max, begin, end)

/// A key query adds no older message to a result of this size, so such a result may be incomplete.
/// With a last message of 4 MiB it fits a remoting frame.
inline constexpr std::size_t key_query_bytes_max = std::size_t{11} * 1024 * 1024;

struct found_messages {
  std::int32_t count = 0;
  byte_block records;
  std::shared_ptr<void> charge{}; ///< as in `pulled_messages`
};
CAFMQ_INSPECT(found_messages, count, records)

/// Messages that wait too long, or that a broker has dropped, and what else needs an operator.
struct store_alert {
  enum type : std::uint8_t {
    overdue_timers,
    overdue_delays,
    unread_retries,
    expiring_dead_letters,
    truncated, ///< set aside by a replica
    // The following count dropped messages since the start.
    expired_unread,
    expired_dead_letters,
    damaged,
    undeliverable,
    // These concern no messages.
    backup_overdue,
    disagreement, ///< with other brokers or replicas
  };
  type kind = overdue_timers;
  std::int64_t messages = 0;
  std::string sentence; ///< empty: it needs no attention any more
};

/// A broker's tiered storage. Requests are counted since the start.
struct tier_status {
  bool is_enabled = false;
  std::int64_t bytes = 0; ///< of the objects in the catalog
  std::int64_t objects = 0;
  std::int64_t pending_bytes = 0; ///< of full segments that are not uploaded yet
  log_position uploaded_until{};
  wall_time_ms oldest_time = 0; ///< 0: the tier is empty
  std::int64_t writes = 0;
  std::int64_t written_bytes = 0;
  std::int64_t reads = 0;
  std::int64_t read_bytes = 0;
  std::int64_t removals = 0;
  std::int64_t failures = 0;
  std::int64_t cache_bytes = 0;
  std::string problem{}; ///< empty: none
  bool has_lost_object = false;
};

/// What a broker has verified and repaired in its store since the start.
struct integrity_status {
  std::int64_t scanned_bytes = 0;
  std::int64_t scans = 0;            ///< that are complete
  std::int64_t repaired_ranges = 0;  ///< of records, from other replicas
  std::int64_t repaired_entries = 0; ///< of indexes, from the records
  std::int64_t repaired_files = 0;   ///< at the start
  std::string notice{};              ///< about the repairs of the last day; empty: none
};

/// How a broker's store stands.
struct store_status {
  bool accepts_messages = true;
  std::string refusal; ///< why not, a sentence
  log_position log_min;
  log_position log_max;
  log_position log_flushed;
  std::vector<std::string>
    problems{}; ///< what needs an operator, one sentence each: damaged records
  std::int32_t disk_used_percent = 0; ///< 0: in memory

  // These stay in the process; others get the sentences among the problems.
  std::vector<store_alert> alerts{};
  std::int64_t retained_bytes = 0; ///< of pending messages from expired segments
  log_position messages_end{};     ///< only metadata follows
  wall_time_ms last_backup = 0;    ///< 0: none is known
  bool hides_messages = false;     ///< while it is drained: some wait for replicas
  tier_status tier{};
  integrity_status integrity{};
};
CAFMQ_INSPECT(store_status, accepts_messages, refusal, log_min, log_max, log_flushed, problems,
              disk_used_percent)

/// Answer: `broker_status`.
struct get_broker_status {
  /// False: the store is shown as the log has reported it last. It stays in the process.
  bool asks_log = true;
};
CAFMQ_INSPECT_EMPTY(get_broker_status)

struct broker_status {
  cluster_name cluster;
  broker_name broker;
  std::int64_t broker_id = 0;
  std::string version;
  wall_time_ms started_at = 0;
  std::int64_t epoch = 0; ///< which reign of a master this is
  store_status store;
  message_counts messages_in{};
  message_counts messages_out{};
  std::int32_t topics = 0;
  std::int32_t queues = 0; ///< queue actors alive
  std::int32_t groups = 0;
  replication_status replication{};
  std::vector<std::string> controllers{}; ///< that decide who is the master; empty: nobody does
  std::int64_t delayed = 0;               ///< messages that wait for their time to be delivered
  std::int64_t transactions = 0;          ///< half messages that wait for a decision
  broker_work work{};
  machine_status machine{};
};
CAFMQ_INSPECT(broker_status, cluster, broker, broker_id, version, started_at, epoch, store,
              messages_in, messages_out, topics, queues, groups, replication, controllers, delayed,
              transactions, work, machine)

} // namespace cafmq
