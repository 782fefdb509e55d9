#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace cafmq {

enum class broker_role_type : std::uint8_t {
  async_master, ///< answers a send when it has the message
  sync_master,  ///< answers a send when a slave has the message, too
  slave,        ///< copies the master of its name
  automatic,    ///< sync_master with controllers, else async_master
};

inline constexpr std::int32_t ha_fetches_in_flight_max = 16;

/// The part of `broker_config` that says which replica a broker is, and how it replicates.
struct replication_config {
  std::string broker_cluster_name = "DefaultCluster";
  std::string broker_name = "broker-a";
  /// 0 for the master, above 0 for slaves. With controllers each member has a number from 1 on,
  /// whoever is the master.
  std::int64_t broker_id = 0;
  broker_role_type broker_role = broker_role_type::automatic; ///< read it with `role`
  /// Controllers, host:port; they decide who is the master. Empty: the broker with the id 0 is.
  std::vector<std::string> controller_addr;
  /// Consumers go on at a slave while its master is away.
  bool enable_slave_acting_master = true;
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
  /// SYNC_MASTER: sends are refused with fewer replicas in sync, the master included. 0: a
  /// majority, and at least two. Read it with `replicas_min`.
  std::int32_t min_in_sync_replicas = 0;
  /// Fetches that a slave keeps open. With more than one, the master sends new records without
  /// waiting for the acknowledgement of earlier ones.
  std::int32_t ha_fetches_in_flight = 3;
  /// With controllers: a SYNC_MASTER waits for all in-sync replicas, not for a quorum of them.
  bool all_ack_in_sync_state_set = false;
  /// It copies confirmed records, is never waited for or elected, and serves no client. With two
  /// sites it is only the first role: the store remembers each move.
  bool async_learner = false;
  /// An empty site cannot tell a new cluster from lost disks, so it asks the other site first.
  bool awaits_other_site = true;
  /// With two sites: the name of this one, and the name servers of the other.
  std::string site_name{};
  std::vector<std::string> other_site_namesrv_addr{};
  /// The controllers spread the masters by it; empty: the host of the broker's address.
  std::string machine_name{};

  broker_role_type role() const {
    if (broker_role != broker_role_type::automatic) return broker_role;
    return controller_addr.empty() ? broker_role_type::async_master : broker_role_type::sync_master;
  }
  bool is_synchronous() const { return role() == broker_role_type::sync_master; }
  /// How many replicas SEND_OK needs, if the broker name has `replicas` of them.
  std::int32_t replicas_min(std::size_t replicas = 0) const {
    if (!is_synchronous()) return 1;
    return min_in_sync_replicas > 0 ? min_in_sync_replicas
                                    : std::max(2, static_cast<std::int32_t>(replicas / 2 + 1));
  }
  bool has_other_site() const { return !other_site_namesrv_addr.empty(); }
};

} // namespace cafmq
