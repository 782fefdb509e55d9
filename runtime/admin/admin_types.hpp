#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "messages/admin/cluster_info.hpp"
#include "messages/admin/controller_status.hpp"
#include "messages/admin/group_queue.hpp"
#include "messages/admin/group_summary.hpp"
#include "messages/admin/lane_report.hpp"
#include "messages/admin/open_transactions.hpp"
#include "messages/admin/setting_changes.hpp"
#include "messages/admin/topic_stats.hpp"
#include "messages/codec/trace_records.hpp"
#include "messages/controlling.hpp"
#include "messages/group_target.hpp"
#include "messages/lag.hpp"
#include "messages/message_type.hpp"
#include "messages/queue_bounds.hpp"
#include "messages/reachability.hpp"
#include "messages/received_message.hpp"
#include "messages/sites.hpp"
#include "messages/topic.hpp"
#include "runtime/client/result.hpp"

// The arguments and results of `admin`.

namespace cafmq {

/// A broker that stands in the routes.
struct broker_info {
  cluster_name cluster;
  broker_name name;
  std::int64_t id = 0; ///< 0: the master
  std::string address; ///< host:port
};

/// Which masters an operation is for.
struct broker_choice {
  std::string cluster{}; ///< empty: of all clusters
  std::string broker{};  ///< empty: of all names
};

/// What to change of a topic; the rest stays.
struct topic_alteration {
  std::optional<std::int32_t> read_queues{};
  std::optional<std::int32_t> write_queues{};
  std::optional<std::int32_t> perm{}; ///< bits of `permission`
  std::optional<bool> order{};
  std::optional<message_type> type{};              ///< of the messages that it takes; any: all
  std::optional<std::chrono::seconds> retention{}; ///< zero: the broker's
  std::optional<std::int64_t> size_limit_bytes{};  ///< on each broker; zero: none
  /// At the size limit, the oldest messages expire even if they are unread. Else sends are refused.
  std::optional<bool> expires_at_size_limit{};
  /// For so long it stores only one message with the same deduplication key. Zero: it stores all.
  std::optional<std::chrono::seconds> deduplication_window{};

  void apply_to(topic_config& topic) const;
};

/// Messages that a group has not consumed yet, in a queue that its topic is about to lose.
struct unread_messages {
  message_queue queue;
  std::int64_t count = 0;
  group_name group{}; ///< empty: no group has ever consumed from the queue
  client_id owner{};  ///< who consumes from it now; empty: nobody

  bool operator==(const unread_messages&) const = default;
};

/// Which of the unread messages to count.
struct unread_query {
  topic_name topic{}; ///< empty: all; with an age, those that have their broker's retention
  broker_choice where{};
  std::int32_t first_queue = 0;
  /// Only those that are older. Zero with a topic: than the retention of their broker.
  std::optional<std::chrono::seconds> older_than{};
  bool of_dead_letters = false; ///< without a topic: of the dead-letter topics instead
  bool includes_read = false;   ///< all stored messages count, for no group
};

/// What `update_topic` does with unread messages in queues that it takes away.
enum class unread_policy : std::uint8_t {
  keep,    ///< the queues stay readable until all groups have consumed them
  give_up, ///< nobody will get these messages
};

/// A topic as each of these brokers keeps it now.
struct changed_topic {
  std::map<broker_name, topic_config> brokers;
  bool routed = true; ///< false: the name server did not show it within three seconds
  /// False: some queues that are to go are still read. Call `update_topic` again after a second.
  bool is_complete = true;
  std::vector<unread_messages> unread{}; ///< what that waits for
};

/// What `ensure_topic` did on a broker.
enum class topic_outcome : std::uint8_t {
  created,
  was_there, ///< as it was wanted
  differs,   ///< it was there, and not as wanted: `update_topic` changes it
  failed,    ///< the broker is missing, does not answer, or refused
};

struct ensured_topic {
  struct on_broker {
    topic_outcome outcome = topic_outcome::failed;
    topic_config config{};                    ///< as it is now; not after a failure
    std::string problem{};                    ///< of a failure, a sentence
    std::optional<std::int64_t> missing_ms{}; ///< since when the broker is missing, if it is
  };
  std::map<broker_name, on_broker> brokers;
  bool routed = true; ///< as in `changed_topic`

  /// Whether all brokers have the topic as wanted.
  bool is_complete() const;
};

struct topic_queue {
  message_queue queue;
  queue_bounds bounds;
  std::int32_t perm = 0;
};

/// A topic's queues on a broker that does not tell how they are.
struct unreachable_queues {
  queue_route queues;
  std::string problem;                      ///< a sentence
  std::optional<std::int64_t> missing_ms{}; ///< since when the broker is missing, if it is
};

struct topic_description {
  std::vector<topic_queue> queues;
  std::vector<unreachable_queues> unreachable;
  std::map<broker_name, topic_usage> usage{};
};

/// A master that does not tell what it has.
struct unreachable_broker {
  broker_name broker;
  std::string problem;                      ///< a sentence
  std::optional<std::int64_t> missing_ms{}; ///< since when it is missing, if it is
};

/// Which of the messages that wait for their time.
struct scheduled_query {
  topic_name topic;  ///< to which they will be delivered; empty: any
  std::string key{}; ///< a key or a unique key; empty: any
  wall_time_ms due_from = 0;
  wall_time_ms due_until = INT64_MAX;
  std::size_t count_max = 32;
  bool with_retries = false;           ///< without a topic: also messages that a group has failed
  std::size_t requests_max = SIZE_MAX; ///< to each broker; one examines a few thousand messages
};

struct scheduled_message {
  received_message message; ///< as it waits
  topic_name topic;
  wall_time_ms due = 0;
  bool can_be_recalled = false; ///< not on a delay level
};

struct scheduled_list {
  std::vector<scheduled_message> messages; ///< the earliest first
  bool has_more = false;                   ///< beyond `count_max`
  bool is_partial = false;                 ///< `requests_max` has ended the search
  std::vector<unreachable_broker> unreachable{};
};

/// All groups, as the masters that answer know them.
struct group_overview {
  std::vector<group_summary> groups; ///< sorted by name
  std::vector<unreachable_broker> unreachable;
  std::vector<lane_status> lanes{}; ///< each parent is followed by its lanes
  lag_details_table details{};
};

/// A consumer group, as the masters that answer know it.
struct consumer_group {
  struct member {
    std::int64_t silent_ms = 0;  ///< since it was heard of last
    std::string subscriptions{}; ///< for people: "bills, orders (paid || shipped)"
    std::vector<message_queue> queues{};
  };
  group_summary summary;
  std::map<client_id, member> members;
  std::map<message_queue, group_queue> queues;
  std::vector<unreachable_broker> unreachable;
  /// If it has lanes or is one: the parent, and then the lanes.
  std::vector<lane_status> lanes{};
  std::int64_t rate_limit = 0; ///< messages per second; 0: none
  bool is_paused = false;
  lag_details details{};
  /// Topics that it has subscribed to before they exist, with the brokers that know of that.
  std::map<topic_name, std::vector<broker_name>> awaited_topics{};

  /// Messages that the group has not consumed yet.
  std::int64_t lag() const { return summary.lag; }
};

struct deleted_group {
  std::vector<broker_name> brokers;            ///< that had it
  std::vector<unreachable_broker> unreachable; ///< these may still have it
};

/// What to change of a group; the rest stays.
struct group_alteration {
  std::optional<std::int32_t> retries{};   ///< how often a failed message comes again
  std::optional<bool> may_consume{};       ///< false: its members get nothing
  std::optional<bool> is_fifo{};           ///< consumeMessageOrderly
  std::optional<topic_name> lite_parent{}; ///< empty: it is not a lite group
  std::optional<bool> has_exclusive_lite_topics{};
  std::optional<std::int64_t> rate_limit{}; ///< as in `consumer_group`
};

/// A change of a lane. Unset fields keep their values.
struct lane_alteration {
  enum class verb : std::uint8_t { create, set, close };

  verb action = verb::set;
  std::optional<std::string> filter{}; ///< SQL92; empty: all messages
  std::optional<std::int32_t> percent{};
  std::optional<std::chrono::milliseconds> absence{}; ///< 0: it waits for its consumers
};

/// What was changed, or would be.
struct group_move {
  struct queue {
    message_queue queue;
    queue_offset before; ///< no_offset: the group had not begun
    queue_offset after;
  };
  std::vector<queue> queues;
  /// False: some members are still at work. The group moves when they are done, or after
  /// queueReleaseTimeout.
  bool is_complete = true;
};

/// Messages that a group has given up.
struct dead_letter_count {
  group_name group;
  std::int64_t waiting = 0; ///< neither resent nor discarded
  std::int64_t all = 0;     ///< that are still there
  std::int64_t discarded = 0;

  std::int64_t resent() const { return all - waiting - discarded; }
};

struct dead_letter_overview {
  std::vector<dead_letter_count> groups; ///< sorted by name
  std::vector<unreachable_broker> unreachable;
};

/// A half message that waits for a decision.
struct waiting_transaction {
  broker_name broker;
  open_transaction facts;
  bool is_parked = false;     ///< nobody knew how its transaction had ended
  received_message message{}; ///< `admin::open_transactions` leaves it out
};
struct transaction_overview {
  std::int64_t open = 0; ///< also those that are not listed
  std::vector<waiting_transaction> transactions;
  std::vector<unreachable_broker> unreachable;
};

/// Whether a message has reached its topic.
enum class send_state : std::uint8_t {
  stored, ///< at once, or when it was due
  scheduled,
  recalled,
  open,   ///< its transaction waits for a decision
  parked, ///< likewise, and no producer is asked any more
  committed,
  rolled_back,
  unknown,
};

/// How far a group is with a message.
enum class message_state : std::uint8_t {
  waits, ///< no consumer has got it yet
  consumed,
  comes_again, ///< it has failed, and is retried
  given_up,    ///< it is a dead letter that waits, and has not been consumed since
  filtered,    ///< the group's subscription excludes it
  other_lane,  ///< the group's parent, or one of its lanes, has it
  passed,      ///< the group has passed it; whether a lane or its parent got it is unknown
  skipped,     ///< the group began behind it or was reset past it, or its dead letter is discarded
  in_flight,   ///< a consumer has it, and has not reported the outcome
  resent,      ///< an operator has resent or redelivered it
  unknown,
};
struct message_mark {
  group_name group;
  message_state state = message_state::waits;
  std::int32_t failures = 0;
  wall_time_ms due = 0; ///< of its next delivery; 0: none is planned
  std::string detail{}; ///< such as why it is unknown
  bool is_discarded = false;
  bool has_dead_letter = false; ///< that waits, whatever has happened since
};

/// What a client has written down (`enableTrace`).
struct traced_moment {
  trace_record what;
  std::string host; ///< of the client
};

/// A send that was not stored, because the broker had the message already.
struct repeated_send {
  wall_time_ms at = 0;
  std::string host;      ///< of the client
  std::string msg_id;    ///< that the client gave it
  std::string key;       ///< its property DEDUP_KEY; empty: it has none
  bool is_retry = false; ///< of the first send; else another send with its deduplication key
};

struct message_life {
  /// In its own topic if it is there. Else as it waits, or as a retry or dead letter.
  received_message message;
  std::vector<message_mark> groups;     ///< that have to do with its topic
  std::vector<traced_moment> trace;     ///< by time; empty when no client traces
  std::vector<repeated_send> repeats{}; ///< by time
  bool has_more_repeats = false;        ///< than a broker returns for one query
  topic_name topic{};                   ///< to which it was sent; never a system topic
  send_state state = send_state::stored;
  std::string detail{}; ///< why the state is unknown
  wall_time_ms due = 0; ///< of a scheduled or recalled one
  bool can_be_recalled = false;
  std::optional<open_transaction> transaction{}; ///< while it is open or parked
  std::vector<unreachable_broker> unreachable{}; ///< these may know more
};

/// A controller, and what it says or why it says nothing.
struct controller_report {
  std::string address; ///< host:port
  result<controller_status> status;
};

/// A name server, and what it knows or why it says nothing.
struct name_server_report {
  std::string address; ///< host:port
  result<cluster_info> cluster;
  name_server_status status{};
  site_listing site{}; ///< likewise
};

/// What the promotion of a site has done for one broker name.
struct site_promotion {
  broker_name broker;
  std::string problem{}; ///< why it has no master in that site; empty: it has one
  std::int64_t master = 0;
  std::string address{};
  std::int64_t generation = 0;
  bool was_active = false;
  /// What the other site confirmed in so much time before the command may be missing. 0: nothing
  /// is; -1: the learners had copied nothing; -2: the time is unknown.
  std::int64_t missing_ms = 0;
  std::int32_t replicas_min_before = 1; ///< minInSyncReplicas
  std::int32_t replicas_min = 1;
};

/// A master that was changed on purpose.
struct promotion {
  reign now;
  /// For how long at most no member of the name took messages, as seen from here. Clients repeated
  /// their sends meanwhile.
  std::chrono::milliseconds pause{0};
  bool was_master = false; ///< it was the master before, so nothing has changed
};

/// What a change of settings did on one replica.
struct changed_replica {
  broker_info broker;
  std::vector<setting_change> changes;
};

struct changed_replicas {
  std::vector<changed_replica> replicas;
  std::vector<missing_broker> missing; ///< these keep their settings
};

} // namespace cafmq
