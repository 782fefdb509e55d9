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

/// Changes all of these keys or none. Response: `settings_changed`, when the change is on disk and
/// in force. Errors: invalid_parameter, with a line for each fault; io_error.
struct change_settings {
  std::vector<std::string> assignments; ///< `key=value`; the section may be left out
  std::vector<std::string> resets{};    ///< keys that return to their configured values
  bool only_checks = false;
};
CAFMQ_INSPECT(change_settings, assignments, resets, only_checks)

struct setting_change {
  std::string key; ///< with its section
  std::string before;
  std::string after;

  bool operator==(const setting_change&) const = default;
};
CAFMQ_INSPECT(setting_change, key, before, after)

struct settings_changed {
  std::vector<setting_change> changes; ///< without keys that had the value already
};
CAFMQ_INSPECT(settings_changed, changes)

enum class drain_phase : std::uint8_t {
  none,
  preparing,   ///< the target gets the topics and groups that it lacks
  withdrawing, ///< routes show the broker as read-only; it still takes sends from stale routes
  closed,      ///< it refuses sends, and moves what waits
};

/// Response: `drain_status`, from the master.
struct get_drain_status {};
CAFMQ_INSPECT_EMPTY(get_drain_status)

struct unread_count {
  topic_name topic;
  group_name group; ///< empty: no group consumes the topic
  std::int64_t messages = 0;
};
CAFMQ_INSPECT(unread_count, topic, group, messages)

/// What a broker still owes. The counts are known in the phase `closed`.
struct drain_status {
  drain_phase phase = drain_phase::none;
  bool accepts_sends = true; ///< by its settings
  broker_name target{};
  std::int64_t grace_left_ms = 0;
  std::int64_t moved = 0;   ///< by this process
  std::int64_t delayed = 0; ///< timers, and messages on delay levels
  std::int64_t open_transactions = 0;
  std::int64_t parked_transactions = 0;
  std::vector<unread_count> unread{};
  bool is_settled = false; ///< nothing is left but `unread`
  std::string problem{};   ///< why it is blocked; it keeps trying
};
CAFMQ_INSPECT(drain_status, phase, accepts_sends, target, grace_left_ms, moved, delayed,
              open_transactions, parked_transactions, unread, is_settled, problem)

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

/// A master to another broker of its cluster. Response: `broker_definitions`.
struct get_definitions {
  data_version known{}; ///< if this is still the version, the response has nothing else
};
CAFMQ_INSPECT(get_definitions, known)

/// To a master that had a topic first. Response: `broadcast_member_list`.
struct list_broadcast_members {};
CAFMQ_INSPECT_EMPTY(list_broadcast_members)

struct broadcast_subscription {
  group_name group;
  client_id client;
  topic_name topic;
};
CAFMQ_INSPECT(broadcast_subscription, group, client, topic)

struct broadcast_member_list {
  std::vector<broadcast_subscription> subscriptions; ///< also of members that are offline
};
CAFMQ_INSPECT(broadcast_member_list, subscriptions)

/// What the brokers of a cluster have to agree on. A slave has only settings.
struct broker_definitions {
  data_version version{};
  bool is_master = false;
  std::vector<topic_config> topics{};            ///< of applications, sorted
  std::map<group_name, std::string> groups{};    ///< that were configured, as in `group_config`
  std::map<std::string, std::string> settings{}; ///< that can hold for a whole cluster
  std::string cluster_settings{};                ///< the value of clusterSettings
  bool is_new = false;                           ///< it is just joining the cluster
  wall_time_ms last_deletion = 0;                ///< it may have deleted any older topic
};
CAFMQ_INSPECT(broker_definitions, version, is_master, topics, groups, settings, cluster_settings,
              is_new, last_deletion)

/// Carries all of a `recall_message` to another process. Response: `message_recalled`.
struct recall_in_topic {
  std::string unique_key;
  topic_name topic;
  wall_time_ms due = 0;
};
CAFMQ_INSPECT(recall_in_topic, unique_key, topic, due)

struct controller_member {
  std::int64_t id = 0;
  std::string address;

  bool operator==(const controller_member&) const = default;
};
CAFMQ_INSPECT(controller_member, id, address)

/// Response: `controller_set`, as this controller knows it.
struct get_controller_set {};
CAFMQ_INSPECT_EMPTY(get_controller_set)

struct controller_set {
  std::int64_t generation = 0;            ///< counts the changes
  std::vector<controller_member> members; ///< none: this controller waits to be added
  std::int64_t id = 0;                    ///< of the controller that responds
  std::uint64_t nonce = 0;                ///< of one that waits: it names this run of its process
};
CAFMQ_INSPECT(controller_set, generation, members, id, nonce)

/// To the leading controller: these are to be all controllers. Response: `controller_set`, when the
/// present ones have agreed. Errors: is_slave, invalid_parameter.
struct change_controllers {
  std::int64_t generation = 0; ///< that the change counts on
  std::vector<std::string> addresses;
};
CAFMQ_INSPECT(change_controllers, generation, addresses)

/// To the leading controller: this broker name is retired. Response: `reign`, its last one. Errors:
/// is_slave, broker_not_exist; invalid_parameter, while a replica runs.
struct forget_reign {
  broker_name broker;
};
CAFMQ_INSPECT(forget_reign, broker)

/// A controller to the brokers that report to it.
struct controllers_changed {
  std::int64_t generation = 0;
  std::vector<std::string> addresses;
};
CAFMQ_INSPECT(controllers_changed, generation, addresses)

} // namespace cafmq
