#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "messages/handles/typed_handle.hpp"
#include "messages/message_carrier.hpp"
#include "messages/name_server.hpp"
#include "messages/topic_route.hpp"

// What the sessions of the remoting protocol ask their name server beyond the native protocol.
// These messages stay in the process.

namespace cafmq {

/// The `store_id` of each of Apache's brokers, which have none of their own.
inline constexpr const char* apache_store_id = "apache";

/// A broker of Apache RocketMQ registers itself and some or all of its topics. The sender is
/// monitored. Errors: as for `register_broker`.
struct register_apache_broker {
  register_broker member; ///< its `epoch` is Apache's state version
  std::string ha_address; ///< where its slaves replicate from
  /// After this silence it leaves the routes; 0: the name server's timeout.
  std::chrono::milliseconds timeout{0};
};

using kv_entries = std::map<std::string, std::string>;

struct apache_broker_registered {
  std::string master_address; ///< empty: no master is registered
  std::string ha_address;     ///< of that master
  std::optional<kv_entries> order_topics;
};

/// A heartbeat or the unregistration of such a broker. Error: no_permission, unless the sender has
/// registered it.
struct apache_broker_signal {
  cluster_name cluster;
  std::string address;
  bool is_stopping = false;
};

/// Replaces the queues of a topic on several brokers at once. Error: broker_not_exist.
struct set_topic_queues {
  topic_name topic;
  std::vector<queue_route> queues;
};

struct remove_topic_route {
  topic_name topic;
  cluster_name cluster; ///< empty: all clusters
};

struct name_server_changed {};

/// Maps a topic to the queues that its producers use: "broker-a:4;broker-b:4".
inline constexpr const char* order_topic_namespace = "ORDER_TOPIC_CONFIG";

/// Error: topic_not_exist.
struct get_ordered_route {
  topic_name topic;
  std::string zone{}; ///< of a client in zone mode
  /// For a client that keeps a route for 30 s, even if it has no master: during a change of master,
  /// the response waits briefly for the new one.
  bool awaits_master = false;
};
struct ordered_route {
  topic_route route;
  std::optional<std::string> order_config;
  std::map<broker_name, std::string> zones{}; ///< of the brokers that have one
  bool is_stand_in = false;                   ///< for a retry topic that does not exist yet
};

/// Errors: invalid_parameter, io_error.
struct change_kv_config {
  std::string space;
  std::string key;
  std::optional<std::string> value{}; ///< nullopt: delete the key
};

struct get_kv_namespace {
  std::string space;
};
struct kv_namespace {
  std::optional<kv_entries> entries; ///< nullopt: there is no such namespace
};

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::register_apache_broker)
CAFMQ_LOCAL_MESSAGE(cafmq::apache_broker_registered)
CAFMQ_LOCAL_MESSAGE(cafmq::apache_broker_signal)
CAFMQ_LOCAL_MESSAGE(cafmq::set_topic_queues)
CAFMQ_LOCAL_MESSAGE(cafmq::remove_topic_route)
CAFMQ_LOCAL_MESSAGE(cafmq::name_server_changed)
CAFMQ_LOCAL_MESSAGE(cafmq::get_ordered_route)
CAFMQ_LOCAL_MESSAGE(cafmq::ordered_route)
CAFMQ_LOCAL_MESSAGE(cafmq::change_kv_config)
CAFMQ_LOCAL_MESSAGE(cafmq::get_kv_namespace)
CAFMQ_LOCAL_MESSAGE(cafmq::kv_namespace)

namespace cafmq {} // namespace cafmq
