#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "messages/access.hpp"
#include "messages/admin.hpp"
#include "messages/codec/trace_records.hpp"
#include "messages/controlling.hpp"
#include "messages/group_flow.hpp"
#include "messages/group_target.hpp"
#include "messages/message_type.hpp"
#include "messages/name_server.hpp"
#include "messages/operations.hpp"
#include "messages/received_message.hpp"
#include "messages/topic.hpp"
#include "messages/transactions.hpp"
#include "runtime/client/client.hpp"
#include "runtime/client/result.hpp"

namespace cafmq {

struct send_batch;

class cluster_questions;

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
};

/// A master that does not tell what it has.
struct unreachable_broker {
  broker_name broker;
  std::string problem;                      ///< a sentence
  std::optional<std::int64_t> missing_ms{}; ///< since when it is missing, if it is
};

/// All groups, as the masters that answer know them.
struct group_overview {
  std::vector<group_summary> groups; ///< sorted by name
  std::vector<unreachable_broker> unreachable;

  // Programs written for version 0.1 use it as the vector of groups.
  operator std::vector<group_summary>() const { return groups; }
  auto begin() { return groups.begin(); }
  auto end() { return groups.end(); }
  auto begin() const { return groups.begin(); }
  auto end() const { return groups.end(); }
  bool empty() const { return groups.empty(); }
  std::size_t size() const { return groups.size(); }
  const group_summary& front() const { return groups.front(); }
  const group_summary& back() const { return groups.back(); }
  const group_summary& at(std::size_t index) const { return groups.at(index); }
  const group_summary& operator[](std::size_t index) const { return groups[index]; }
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

  using position = group_queue; ///< its name in version 0.1
  /// Messages that the group has not consumed yet.
  std::int64_t lag() const { return summary.lag; }
};

struct deleted_group {
  std::vector<broker_name> brokers;            ///< that had it
  std::vector<unreachable_broker> unreachable; ///< these may still have it
};

/// What to change of a group; the rest stays.
struct group_alteration {
  std::optional<std::int32_t> retries{}; ///< how often a failed message comes again
  std::optional<bool> may_consume{};     ///< false: its members get nothing
  // Brokers of release 1.0 do not take these.
  std::optional<bool> is_fifo{};           ///< consumeMessageOrderly
  std::optional<topic_name> lite_parent{}; ///< empty: it is not a lite group
  std::optional<bool> has_exclusive_lite_topics{};
  std::optional<std::int64_t> rate_limit{}; ///< as in `consumer_group`; needs release 1.2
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
  std::int64_t waiting = 0; ///< were not sent again yet
  std::int64_t all = 0;     ///< that are still there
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
  received_message message{}; ///< not in lists of open ones
};
struct transaction_overview {
  std::int64_t open = 0; ///< also those that are not listed
  std::vector<waiting_transaction> transactions;
  std::vector<unreachable_broker> unreachable;
};

/// How far a group is with a message.
enum class message_state : std::uint8_t {
  waits, ///< it has not come yet, or is being consumed
  consumed,
  comes_again, ///< it has failed
  given_up,    ///< it is among the dead letters
};
struct message_mark {
  group_name group;
  message_state state = message_state::waits;
  std::int32_t failures = 0;
};

/// What a client has written down (`enableTrace`).
struct traced_moment {
  trace_record what;
  std::string host; ///< of the client
};

struct message_life {
  received_message message;
  std::vector<message_mark> groups; ///< that have to do with its topic
  std::vector<traced_moment> trace; ///< by time; empty when no client traces
};

/// A controller, and what it says or why it says nothing.
struct controller_report {
  std::string address; ///< host:port
  result<controller_status> status;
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

/// Looks at a cluster and changes its topics, as RocketMQ's DefaultMQAdminExt does. Each call asks
/// the name server and each broker concerned once, waits for each mqClientApiTimeout at most, and
/// stops at the first that fails: what was done on others before stays done. Any thread may call,
/// callbacks and listeners too. No CAF needed.
///
/// Failures of all: no_name_server, broker_not_exist, request_timeout; a broker's own failure
/// carries its name and address.
///
///     cafmq::admin admin{client};
///     auto created = admin.create_topic({.topic = {"orders"}, .read_queues = 8, .write_queues =
///     8});
class admin {
public:
  explicit admin(const client& client);
  ~admin();
  admin(admin&&) noexcept;
  admin& operator=(admin&&) noexcept;

  /// Those in the routes.
  result<std::vector<broker_info>> brokers();
  /// Those that left without saying goodbye, as the name server remembers them.
  result<std::vector<missing_broker>> missing_brokers();
  /// All name servers and the controllers forget a missing or retired broker. Failure:
  /// broker_not_exist, when there is no missing broker of this name.
  result<missing_broker> forget_broker(const broker_name& broker);
  /// How it is and what it holds. A failure does not repeat the name.
  result<broker_status> status(const broker_info& broker);
  /// The same for several at once, in their order: those that do not answer cost their time
  /// together.
  std::vector<result<broker_status>> statuses(const std::vector<broker_info>& brokers);
  /// What went into each topic, and out of it to each group, since the start of a broker, by its
  /// address. Those that do not answer are left out.
  result<std::map<std::string, broker_traffic>> traffic();
  /// Each key of a broker and its store, without secrets.
  result<broker_settings> settings(const broker_info& broker);
  /// Looks at the users of a broker, and what they may do, or changes them. Failure: no_permission,
  /// when it asks nobody who he is.
  result<access_answer> access(const broker_info& broker, const access_request& request);
  /// Changes settings of all running replicas of the choice, or of the one at `address`. Each
  /// checks the change before any makes it, and it can be repeated. Failures: invalid_parameter,
  /// also for a key that needs a restart; broker_not_exist; io_error.
  result<changed_replicas> change_settings(const cafmq::change_settings& wanted,
                                           const broker_choice& where = {},
                                           const std::string& address = {});
  /// Begins to drain a broker into `target`, or goes on with it; the broker does the work, and
  /// `drain_progress` shows it. Without a target another master of its cluster is chosen. Returns
  /// the target. Failures: broker_not_exist, invalid_parameter.
  result<broker_name> drain(const broker_name& broker, const broker_name& target = {});
  result<drain_status> drain_progress(const broker_name& broker);
  /// The broker takes sends again. What was moved stays at the target.
  result<done> cancel_drain(const broker_name& broker);
  /// Adds and removes controllers, by their addresses, in one step, and waits until the new set has
  /// a leader and the brokers know it. It can be repeated. Failures: invalid_parameter;
  /// request_timeout, when no controller leads.
  result<controller_set> change_controllers(const std::vector<std::string>& added,
                                            const std::vector<std::string>& removed);
  /// Controllers at these addresses, as `broker_status` names them.
  result<std::vector<controller_report>> controllers(const std::vector<std::string>& addresses);
  /// Makes this member the master of its broker name, and waits until it takes messages. Nothing is
  /// lost. Failures: invalid_parameter, when no controllers decide, or the member has not all
  /// messages yet; broker_not_exist; request_timeout, when no controller leads.
  result<promotion> promote(const broker_name& broker, std::int64_t member);
  /// Makes a replica the master although it may lack messages, where the cluster cannot know which
  /// one has all. The others set aside what it lacks. `address`: of a replica that no name server
  /// lists, because it has no role yet. Failures: as `promote`.
  result<promotion> force_promote(const broker_name& broker, std::int64_t member,
                                  const std::string& address = {});
  /// Stores a message that a replica has set aside, unless the master has it. `broker` may be empty
  /// if only one has the topic. Failures: those of a send.
  result<done> send_again(const send_batch& message, const broker_name& broker = {});

  /// On every master of the choice; waits until the name server shows it, too. Failures:
  /// invalid_parameter, topic_exist_already, no_permission.
  result<changed_topic> create_topic(const topic_config& topic, const broker_choice& where = {});
  /// The same, but it can be repeated: it creates the topic where it is missing, and changes none
  /// that is there. A broker that fails does not stop it. `wanted` names only what matters; a new
  /// topic has four queues.
  result<ensured_topic> ensure_topic(const topic_name& topic, const topic_alteration& wanted = {},
                                     const broker_choice& where = {});
  /// On those masters of the choice that have the topic. When it loses queues, these take no new
  /// messages at once, and can be read until every group has consumed them. So it takes several
  /// calls, see `changed_topic`; a program may stop in between. Broadcasting groups keep their
  /// offsets themselves and are not waited for. Failures: topic_not_exist, when none has it, and as
  /// `create_topic`.
  result<changed_topic> update_topic(const topic_name& topic, const topic_alteration& change,
                                     const broker_choice& where = {},
                                     unread_policy unread = unread_policy::keep);
  /// What groups have not consumed on the running masters, so that a change would take it from
  /// them.
  result<std::vector<unread_messages>> unread(const unread_query& query);
  /// The broker names of the choice that have no master now, so that a change does not reach them.
  result<std::vector<unreachable_broker>> absent_masters(const broker_choice& where = {});
  /// With all its messages; returns who had it, as it was. Failures: topic_not_exist, when none
  /// had.
  result<changed_topic> delete_topic(const topic_name& topic, const broker_choice& where = {});
  /// Sorted; without those that clients and brokers make for themselves, unless asked for. Topics
  /// of missing brokers are among them.
  result<std::vector<topic_name>> topics(bool with_system_topics = false);
  /// The same with their queues. In `pattern`, `*` stands for any text and `?` for one character;
  /// empty: all topics.
  result<std::vector<topic_summary>> topic_summaries(const std::string& pattern = {},
                                                     bool with_system_topics = false);
  /// Failure: topic_not_exist, when no live broker serves it.
  result<topic_route> route(const topic_name& topic);
  /// The queues of all brokers; fails when one of them does not answer.
  result<std::vector<topic_queue>> topic_queues(const topic_name& topic);
  /// The queues of those brokers that answer, and which ones do not. Failure: topic_not_exist.
  result<topic_description> describe_topic(const topic_name& topic);

  /// Groups of consumers and of producers. Members are asked to commit first, so the lag is that of
  /// this moment; when not `fresh` it is up to 5 s old, and nobody is asked. A broker that does not
  /// answer is named in the result; this is no failure.
  result<group_overview> groups(bool fresh = true);
  /// The same for one group, with its members and queues. Failures: group_not_exist, when no broker
  /// knows it; broker_not_exist, when none that answers knows it, and others do not answer.
  result<consumer_group> describe_group(const group_name& group);
  /// How a consumer group is set. Failures as above.
  result<group_settings> settings(const group_name& group);
  /// Creates a consumer group or changes it, on every master. Returns how it is set now.
  result<group_settings> update_group(const group_name& group, const group_alteration& change);
  /// Creates, changes or closes a lane on every master. `create` also reopens a closed one.
  result<lane_status> update_lane(const group_name& parent, const group_name& lane,
                                  const lane_alteration& change);
  /// Deletes a consumer group with its offsets, the messages that it was to get again, and its dead
  /// letters. One that comes later under this name begins as a new group. Can be repeated, when a
  /// broker did not answer. Failures: no_permission, while the group has members; group_not_exist
  /// and broker_not_exist, as above.
  result<deleted_group> delete_group(const group_name& group);

  /// Moves a group, also while it has members: they finish what they are at, and go on there. No
  /// commit of theirs undoes it. `only_shows`: nothing is changed. Failures: group_not_exist;
  /// invalid_parameter, when there is no such queue; no_permission, for a broadcasting group and
  /// for members that have chosen their queues themselves.
  result<group_move> move_group(const group_name& group, const topic_name& topic,
                                const group_target& target, bool only_shows = false);

  /// The groups that have dead letters, sorted.
  result<dead_letter_overview> dead_letter_counts();
  /// Messages that the group has given up, the oldest of each broker first, without those that were
  /// sent again unless asked for. `queue_topic` is the group's, `topic` too: the property
  /// RETRY_TOPIC says where they came from.
  result<std::vector<received_message>>
  dead_letters(const group_name& group, std::int64_t count_max = 32, bool with_resent = false);
  /// Gives them to the group again, and to no other, as if they had never failed. Returns how many.
  /// Each is sent once, also when a call fails and is repeated, but for the last hundred.
  result<std::int64_t> resend_dead_letters(const group_name& group,
                                           std::int64_t count_max = INT64_MAX);

  /// Transactions of which no producer has said yet how they have ended, the oldest of each broker
  /// first.
  result<transaction_overview> open_transactions(std::int32_t count_max = 32);
  /// Messages for which no producer had an answer. They stay there until they are resolved.
  result<transaction_overview> parked_transactions(std::int32_t count_max = 32);
  /// An open or parked one, by the id of its message. Failure: message_not_found.
  result<waiting_transaction> describe_transaction(const std::string& id);
  /// Ends it as an operator has found out. Returns how it has ended, which a producer may have
  /// decided just before; `parked`: a 1.0 broker cannot record the rollback. Failures:
  /// message_not_found, request_timeout.
  result<transaction_end> resolve_transaction(const std::string& id, transaction_state state);

  /// The message with this offset message id or unique key; of several with the key the newest.
  /// `topic`: where to look for a key; empty: in all topics. Failure: message_not_found.
  result<received_message> view_message(const std::string& id, const topic_name& topic = {});
  /// What has become of a message: who has sent and consumed it, and which groups still have to.
  /// Parameters and failure as above.
  result<message_life> life_of(const std::string& id, const topic_name& topic = {});
  /// The message with this unique key that waits for a delivery time of its own is not delivered.
  /// Failures: message_not_found; invalid_parameter, when it is due within a second.
  result<message_recalled> recall_message(const std::string& id);
  /// Messages with this key or unique key that were stored from `begin` to `end`, oldest first;
  /// from each broker `count_max` at most.
  result<std::vector<received_message>> query_messages(const topic_name& topic,
                                                       const std::string& key, int count_max = 32,
                                                       wall_time_ms begin = 0,
                                                       wall_time_ms end = INT64_MAX);
  /// The first messages of a topic that were stored from `begin` to `end`, oldest first.
  result<std::vector<received_message>> messages_between(const topic_name& topic,
                                                         wall_time_ms begin,
                                                         wall_time_ms end = INT64_MAX,
                                                         int count_max = 32);
  /// Up to `count_max` messages of a queue from an offset on; without a broker name, of the queue
  /// with this id on each broker in turn. It is no consuming: no group notices.
  result<std::vector<received_message>> messages_at(const message_queue& queue, std::int64_t offset,
                                                    int count_max = 32);

private:
  std::unique_ptr<cluster_questions> cluster_;
};

} // namespace cafmq
