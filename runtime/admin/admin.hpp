#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "messages/admin/broker_status.hpp"
#include "messages/admin/controller_set.hpp"
#include "messages/admin/drain_status.hpp"
#include "messages/admin/group_changes.hpp"
#include "messages/admin/group_description.hpp"
#include "messages/admin/lag_report.hpp"
#include "messages/admin/message_queries.hpp"
#include "messages/admin/recall.hpp"
#include "messages/admin/settings.hpp"
#include "messages/admin/topic_changes.hpp"
#include "messages/admin/topic_overview.hpp"
#include "messages/admin/traffic.hpp"
#include "messages/admin/users.hpp"
#include "messages/replica_state.hpp"
#include "messages/store_findings.hpp"
#include "messages/transactions.hpp"
#include "runtime/admin/admin_types.hpp"
#include "runtime/client/client.hpp"
#include "runtime/client/result.hpp"

namespace cafmq {

struct send_batch;

class cluster_questions;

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
  /// Each one that the client is configured with. Those that do not answer cost their time
  /// together.
  result<std::vector<name_server_report>> name_servers();
  /// All name servers and the controllers forget a missing or retired broker. Failure:
  /// broker_not_exist, when there is no missing broker of this name.
  result<missing_broker> forget_broker(const broker_name& broker);
  /// How it is and what it holds. A failure does not repeat the name.
  result<broker_status> status(const broker_info& broker);
  /// The same for several at once, in their order: those that do not answer cost their time
  /// together.
  std::vector<result<broker_status>> statuses(const std::vector<broker_info>& brokers);
  /// The problems in the status of its store, with their types.
  result<std::vector<store_finding>> findings(const broker_info& broker);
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
  /// The replicas that the leading controller, at this address, has recorded. Failure: is_slave.
  result<std::vector<broker_replicas>> replicas(const std::string& leader);
  /// Makes this member the master of its broker name, and waits until it takes messages. Nothing is
  /// lost. Failures: invalid_parameter, when no controllers decide, or the member has not all
  /// messages yet; broker_not_exist; request_timeout, when no controller leads.
  result<promotion> promote(const broker_name& broker, std::int64_t member);
  /// As `promote`, before the master is restarted. With controller.balanceMasters, `promote` pins
  /// the new master, and this does not.
  result<promotion> switch_over(const broker_name& broker, std::int64_t member);
  /// Makes a replica the master although it may lack messages, where the cluster cannot know which
  /// one has all. The others set aside what it lacks. `address`: of a replica that no name server
  /// lists, because it has no role yet. Failures: as `promote`.
  result<promotion> force_promote(const broker_name& broker, std::int64_t member,
                                  const std::string& address = {});
  /// Makes this site the active one for all broker names, and waits until they have masters. It can
  /// be repeated. Without `is_forced` nothing is lost, and the other site must run. Failures,
  /// before anything has changed: invalid_parameter, for an unknown site; service_not_available.
  result<std::vector<site_promotion>> promote_site(const std::string& site, bool is_forced = false);
  /// Stores a message that a replica has set aside, unless the master has it. `broker` may be empty
  /// if only one has the topic. Failures: those of a send.
  result<done> send_again(const send_batch& message, const broker_name& broker = {});
  /// The same for a message that was stored at `time` and `position`. In a compacted topic it does
  /// not replace a newer message of its key.
  result<done> send_again(const send_batch& message, const broker_name& broker, wall_time_ms time,
                          log_position position);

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
  /// calls, see `changed_topic`; a program may stop in between. Each member of a broadcasting
  /// group is waited for. Failures: topic_not_exist, when none has it, and as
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
  /// Its settings on the masters that have it and respond.
  result<std::map<broker_name, topic_config>> topic_settings(const topic_name& topic);
  /// The settings of all topics of a broker, or only of `topic`.
  result<std::vector<topic_config>> topics_of(const broker_info& broker,
                                              const topic_name& topic = {});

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
  /// The same. It also tells whether no master had the group before.
  result<group_updated> create_or_update_group(const group_name& group,
                                               const group_alteration& change);
  /// Creates, changes or closes a lane on every master. `create` also reopens a closed one.
  result<lane_status> update_lane(const group_name& parent, const group_name& lane,
                                  const lane_alteration& change);
  /// Deletes a consumer group with its offsets, the messages that it was to get again, and its dead
  /// letters. One that comes later under this name begins as a new group. Can be repeated, when a
  /// broker did not answer. Failures: no_permission, while the group has members; group_not_exist
  /// and broker_not_exist, as above.
  result<deleted_group> delete_group(const group_name& group);
  /// Deletes a group's offsets and unacknowledged pops in one topic. Can be repeated. Failures:
  /// no_permission, while a member subscribes to the topic, and with lanes; topic_not_exist, if the
  /// group has no offsets in it.
  result<deleted_group> remove_group_topic(const group_name& group, const topic_name& topic);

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
  /// RETRY_TOPIC says where they came from. The list ends once it holds `bytes_max`.
  result<std::vector<received_message>> dead_letters(const group_name& group,
                                                     std::int64_t count_max = 32,
                                                     bool with_resent = false,
                                                     std::size_t bytes_max = SIZE_MAX);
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
  /// The id of a repeat finds its first copy. `topic`: where to look for a key, also among the
  /// messages that wait for it; empty: in all topics. Failure: message_not_found.
  result<received_message> view_message(const std::string& id, const topic_name& topic = {});
  /// What has become of a message: who has sent and consumed it, and which groups still have to.
  /// Parameters and failure as above.
  result<message_life> life_of(const std::string& id, const topic_name& topic = {});
  /// The message with this unique key that waits for a delivery time of its own is not delivered.
  /// Failures: message_not_found; invalid_parameter, when it is due within a second.
  result<message_recalled> recall_message(const std::string& id);
  /// Without those that were recalled.
  result<scheduled_list> scheduled_messages(const scheduled_query& query);
  /// Recalls one of those. Failures: as above.
  result<message_recalled> recall_scheduled(const scheduled_message& message);
  /// Messages with this key or unique key that were stored from `begin` to `end`, oldest first;
  /// from each broker the newest `count_max`. This and the next two return fewer only if there
  /// are no more, and fail while a broker of the topic or its tier cannot be read.
  result<std::vector<received_message>> query_messages(const topic_name& topic,
                                                       const std::string& key, int count_max = 32,
                                                       wall_time_ms begin = 0,
                                                       wall_time_ms end = INT64_MAX);
  /// The first messages of a topic that were stored from `begin` to `end`, oldest first. The list
  /// ends once it holds `bytes_max`.
  result<std::vector<received_message>>
  messages_between(const topic_name& topic, wall_time_ms begin, wall_time_ms end = INT64_MAX,
                   int count_max = 32, std::size_t bytes_max = SIZE_MAX);
  /// Up to `count_max` messages of a queue from an offset on; without a broker name, of the queue
  /// with this id on each broker in turn. It is no consuming: no group notices.
  result<std::vector<received_message>> messages_at(const message_queue& queue, std::int64_t offset,
                                                    int count_max = 32);

private:
  friend const cluster_questions& requests_of(const admin& cluster);

  std::unique_ptr<cluster_questions> cluster_;
};

} // namespace cafmq
