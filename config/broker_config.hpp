#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "config/access_config.hpp"
#include "config/consumer_group_config.hpp"
#include "config/replication_config.hpp"
#include "config/store_config.hpp"
#include "config/transaction_config.hpp"
#include "messages/topic.hpp"

namespace cafmq {

/// A broker. JSON section `broker`, keys as in RocketMQ's BrokerConfig.
struct broker_config : replication_config,
                       consumer_group_config,
                       transaction_config,
                       access_config {
  /// The IPv4 address that clients are told and that stands in message ids. Loopback only where
  /// `bind_address` is.
  std::string broker_ip1 = "127.0.0.1";
  /// Port of the native link; 0 takes a free one. RocketMQ: 10911.
  std::uint16_t listen_port = 10911;
  std::string bind_address = "127.0.0.1";
  /// A second port for RocketMQ's clients, which older ones use; 0: none. Where `listen_port` is
  /// 10911, they expect it at 10909.
  std::uint16_t vip_listen_port = 10909;
  /// Name servers, host:port; all are registered with. Empty in a standalone node: its own.
  std::vector<std::string> namesrv_addr;
  std::chrono::milliseconds register_name_server_period{30'000};
  std::int32_t broker_permission = permission::read_write;
  bool auto_create_topic_enable = true;
  bool auto_create_subscription_group = true;
  /// Queues of a topic created by sending to it; TBW102 itself has 8 (RocketMQ: clients ask for 4).
  std::int32_t default_topic_queue_nums = 4;
  /// How often committed offsets are written to config/consumerOffset.json.
  std::chrono::milliseconds flush_consumer_offset_interval{5'000};
  /// Longest time a pull may wait for messages; a client asks for 15 s.
  std::chrono::milliseconds long_polling_max{30'000};
  bool long_polling_enable = true;
  /// A send that is acknowledged later, or a pull that waits longer for the disk, is named in the
  /// log; 0: none is.
  std::chrono::milliseconds slow_request{1'000};
  /// Limits; beyond each, errc::system_busy.
  std::int32_t pull_requests_waiting_max = 100'000; ///< parked pulls of one queue
  std::int32_t queue_actors_max = 1'000'000;
  /// Consumers may read old messages from slaves, so that the master need not ask its disk.
  bool slave_read_enable = false;
  /// Then: the id of the slave that they are sent to, and from how far back in the log on, in
  /// percent of the machine's memory.
  std::int64_t which_broker_when_consume_slowly = 1;
  std::int32_t access_message_in_memory_max_ratio = 40;
  store_config store;
  /// What clients are told instead of `broker_ip1`: a host name, or an IPv6 address in brackets.
  /// It can end in `:port`.
  std::string advertised_host{};
  /// Most messages in the response to a remoting pull; 0: as many as the client asks for.
  std::int32_t max_transfer_count_on_message_in_memory = 0;
  /// Priority topics: the last queue is the highest, and the percentage of pops that take retries
  /// before new messages.
  bool priority_order_asc = true;
  std::int32_t pop_from_retry_probability_for_priority = 0;
  /// The broker name that takes over this broker's timers, retries and dead letters; empty: this
  /// broker is not being drained.
  std::string drain_to{};
  /// How long a draining broker still takes sends after it has left the write routes.
  std::chrono::milliseconds drain_grace_period{35'000};
  /// How often a master compares its definitions with the other brokers; 0: never.
  std::chrono::milliseconds cluster_sync_interval{10'000};
  /// What was set for the whole cluster, as `write_cluster_changes` has it.
  std::string cluster_settings{};
  /// Broker names, separated by commas, for which FIFO topics wait no longer.
  std::string retired_brokers{};
  /// Clients in zone mode are routed to the masters of their zone; empty: no zone.
  std::string zone_name{};
  /// The host at which other nodes reach this broker; empty: the one for clients, at the start.
  std::string broker_ip2{};
};

} // namespace cafmq
