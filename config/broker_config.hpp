#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "config/store_config.hpp"
#include "messages/topic.hpp"

namespace cafmq {

enum class broker_role_type : std::uint8_t {
  async_master, ///< answers a send when it has the message
  sync_master,  ///< answers a send when a slave has the message, too
  slave,        ///< copies the master of its name
};

/// How members consume that leave the choice of their queues to the broker.
enum class request_mode_type : std::uint8_t { pull, pop };

inline constexpr std::int32_t ha_fetches_in_flight_max = 16;

/// A broker. JSON section `broker`, keys as in RocketMQ's BrokerConfig.
struct broker_config {
  std::string broker_cluster_name = "DefaultCluster";
  std::string broker_name = "broker-a";
  /// 0 for the master, above 0 for slaves. With controllers each member has a number from 1 on,
  /// whoever is the master.
  std::int64_t broker_id = 0;
  /// The IPv4 address that clients are told and that stands in message ids. Loopback only where
  /// `bind_address` is.
  std::string broker_ip1 = "127.0.0.1";
  /// Port of the native link; 0 takes a free one. RocketMQ: 10911.
  std::uint16_t listen_port = 10911;
  std::string bind_address = "127.0.0.1";
  /// A second port for RocketMQ's clients, which older ones use; 0: none. Where `listen_port` is
  /// 10911, they expect it at 10909.
  std::uint16_t vip_listen_port = 10909;
  /// RocketMQ's clients must say who they are, and may do what their user may.
  bool acl_enable = false;
  std::string plain_acl_file;           ///< empty: config/plain_acl.yml in the store's directory
  std::string init_authentication_user; ///< "name:secret", who makes the other users
  /// Name servers, host:port; all are registered with. Empty in a standalone node: its own.
  std::vector<std::string> namesrv_addr;
  std::chrono::milliseconds register_name_server_period{30'000};
  std::int32_t broker_permission = permission::read_write;
  bool auto_create_topic_enable = true;
  bool auto_create_subscription_group = true;
  /// Queues of a topic created by sending to it; TBW102 itself has 8 (RocketMQ: clients ask for 4).
  std::int32_t default_topic_queue_nums = 4;
  /// A group member or producer silent for longer is out (RocketMQ: 120 s), looked for every scan
  /// interval (10 s).
  std::chrono::milliseconds channel_expired_timeout{120'000};
  std::chrono::milliseconds scan_not_active_channel_interval{10'000};
  /// How often committed offsets are written to config/consumerOffset.json.
  std::chrono::milliseconds flush_consumer_offset_interval{5'000};
  /// A locked queue is taken from an owner that was not heard of for so long (RocketMQ: 60 s).
  std::chrono::milliseconds rebalance_lock_max_live_time{60'000};
  /// A member that does not give back a queue within this loses it, unless it has locked it.
  std::chrono::milliseconds queue_release_timeout{20'000};
  /// Longest time a pull may wait for messages; a client asks for 15 s.
  std::chrono::milliseconds long_polling_max{30'000};
  bool long_polling_enable = true;
  /// A send that is acknowledged later, or a pull that waits longer for the disk, is named in the
  /// log; 0: none is.
  std::chrono::milliseconds slow_request{1'000};
  /// Limits; beyond each, errc::system_busy.
  std::int32_t pull_requests_waiting_max = 100'000; ///< parked pulls of one queue
  std::int32_t group_members_max = 10'000;
  std::int32_t queue_actors_max = 1'000'000;
  /// Transactions: when a producer is first asked how one has ended, how often, and how many times.
  std::chrono::milliseconds transaction_timeout{6'000};
  std::chrono::milliseconds transaction_check_interval{30'000};
  std::int32_t transaction_check_max = 15;
  bool reject_transaction_message = false;
  // Replication.
  broker_role_type broker_role = broker_role_type::async_master;
  /// Controllers, host:port; they decide who is the master. Empty: the broker with the id 0 is.
  std::vector<std::string> controller_addr;
  /// Consumers go on at a slave while its master is away.
  bool enable_slave_acting_master = true;
  /// Consumers may read old messages from slaves, so that the master need not ask its disk.
  bool slave_read_enable = false;
  /// Then: the id of the slave that they are sent to, and from how far back in the log on, in
  /// percent of the machine's memory.
  std::int64_t which_broker_when_consume_slowly = 1;
  std::int32_t access_message_in_memory_max_ratio = 40;
  /// SYNC_MASTER: how long a send waits for the slave, and how far behind that may be to be waited
  /// for.
  std::chrono::milliseconds slave_timeout{3'000};
  std::int64_t ha_slave_fallbehind_max = 256 * 1024 * 1024;
  /// A master or slave that was silent for so long is lost (RocketMQ: 20 s); a slave without news
  /// asks again after the second.
  std::chrono::milliseconds ha_housekeeping_interval{20'000};
  std::chrono::milliseconds ha_send_heartbeat_interval{5'000};
  std::int32_t ha_transfer_batch_size = 1024 * 1024;
  /// With controllers: a slave that has not caught up for so long no longer counts as in sync.
  std::chrono::milliseconds ha_max_time_slave_not_catchup{15'000};
  store_config store;
  /// SYNC_MASTER: sends are refused with fewer replicas in sync, the master included.
  std::int32_t min_in_sync_replicas = 1;
  /// What clients are told instead of `broker_ip1`: a host name, or an IPv6 address in brackets.
  /// It can end in `:port`.
  std::string advertised_host{};
  /// RocketMQ 5's two switches; `acl_enable` stands for both. Read them with the functions below.
  bool authentication_enabled = false;
  bool authorization_enabled = false;

  /// Most messages in the response to a remoting pull; 0: as many as the client asks for.
  std::int32_t max_transfer_count_on_message_in_memory = 0;
  /// For a group and topic without a mode of their own.
  request_mode_type default_message_request_mode = request_mode_type::pop;
  std::int32_t default_pop_share_queue_num = -1;
  /// Priority topics: the last queue is the highest, and the percentage of pops that take retries
  /// before new messages.
  bool priority_order_asc = true;
  std::int32_t pop_from_retry_probability_for_priority = 0;

  /// The broker name that takes over this broker's timers, retries and dead letters; empty: this
  /// broker is not being drained.
  std::string drain_to{};
  /// How long a draining broker still takes sends after it has left the write routes.
  std::chrono::milliseconds drain_grace_period{35'000};

  /// Rate quotas of sends, each a `quota_list`; empty: no limit.
  std::string topic_message_quota{};
  std::string topic_byte_quota{};
  std::string user_message_quota{};
  std::string user_byte_quota{};

  /// How often a master compares its definitions with the other brokers; 0: never.
  std::chrono::milliseconds cluster_sync_interval{10'000};
  /// What was set for the whole cluster, as `write_cluster_changes` has it.
  std::string cluster_settings{};
  /// Broker names, separated by commas, for which FIFO topics wait no longer.
  std::string retired_brokers{};

  /// Fetches that a slave keeps open. With more than one, the master sends new records without
  /// waiting for the acknowledgement of earlier ones.
  std::int32_t ha_fetches_in_flight = 3;
  /// With controllers: a SYNC_MASTER waits for all in-sync replicas, not for a quorum of them.
  bool all_ack_in_sync_state_set = false;

  /// Clients in zone mode are routed to the masters of their zone; empty: no zone.
  std::string zone_name{};

  /// It copies confirmed records, is never waited for or elected, and serves no client. With two
  /// sites it is only the first role: the store remembers each move.
  bool async_learner = false;
  /// An empty site cannot tell a new cluster from lost disks, so it asks the other site first.
  bool awaits_other_site = false;
  /// With two sites: the name of this one, and the name servers of the other.
  std::string site_name{};
  std::vector<std::string> other_site_namesrv_addr{};

  /// The host at which other nodes reach this broker; empty: the one for clients, at the start.
  std::string broker_ip2{};

  /// An acting slave grants nothing that its master could grant, too.
  bool lock_in_strict_mode = false;

  /// The controllers spread the masters by it; empty: the host of the broker's address.
  std::string machine_name{};

  bool has_other_site() const { return !other_site_namesrv_addr.empty(); }

  /// Clients need a user. Policies would be worthless for a name that nobody has verified.
  bool authenticates() const { return authentication_enabled || authorizes(); }
  /// The policies of that user apply.
  bool authorizes() const { return acl_enable || authorization_enabled; }
};

} // namespace cafmq
