#pragma once

#include <map>
#include <string>
#include <vector>

#include "runtime/admin/admin.hpp"

namespace cafmq {

/// A broker in the routes, and how it is or why it does not say so.
struct broker_report {
  broker_info broker;
  result<broker_status> status;
};

/// What is known of a cluster at a moment.
struct cluster_report {
  std::vector<broker_report> brokers;
  std::vector<missing_broker> missing;
  std::vector<controller_report> controllers{}; ///< none: the masters are fixed
  wall_time_ms asked = 0;                       ///< brokers have answered between these
  wall_time_ms answered = 0;
  std::map<std::string, broker_settings> settings{}; ///< by address
  std::vector<name_server_report> name_servers{};
  std::vector<broker_replicas> replicas{}; ///< as the controllers have recorded them
  /// Of replicas in other processes that have any, by address.
  std::map<std::string, std::vector<store_finding>> findings{};
  std::vector<site_replica> sites{}; ///< learners, and all replicas of a cluster with two sites

  /// Empty if they are unknown.
  const broker_settings& settings_of(const broker_info& broker) const;
};

/// A name server of the client's list, or one that those know.
struct name_server_view {
  enum class state : std::uint8_t { ready, cut_off, down, standby };

  std::string address;
  state is = state::ready;
  std::string problem{}; ///< a sentence; empty: it is ready
};

/// A replica of a broker name with controllers that is neither registered nor missing.
struct stopped_replica {
  broker_name broker;
  std::int64_t id = 0;
  std::string address; ///< empty: unknown
  bool is_master = false;
  bool is_certain = true; ///< false: no controller leads, so it may be running without a role
};

/// Asks all that belong to it. Fails when no name server answers. `controllers` are asked if no
/// broker names any.
result<cluster_report> look_at(admin& cluster, const std::vector<std::string>& controllers = {});
/// The same, but it throws `refused`.
cluster_report report_of_cluster(const cluster_questions& cluster,
                                 const std::vector<std::string>& known_controllers = {});

std::vector<name_server_view> name_servers_of(const cluster_report& report);
/// Without those that a running master still reports.
std::vector<stopped_replica> stopped_replicas_of(const cluster_report& report);

/// "stopped", or why that is not known.
std::string state_text(const stopped_replica& replica);

/// Its configured brokerId. The name servers know each master as 0.
std::int64_t replica_id(const broker_report& one, const cluster_report& report);
std::int64_t replica_id(const missing_broker& one, const cluster_report& report);

bool is_master(const broker_report& report);
/// Whether any broker has a replica, or can have one.
bool has_copies(const cluster_report& report);

/// Why a replica that responds takes no messages as a master, in a few words; empty: it does.
std::string refusal_of(const broker_report& one, const cluster_report& report);

/// For each broker name who is the master, who follows and how far behind; then the controllers.
/// Empty when no broker has a copy or can have one. `now`: wall time.
///
///     broker-a  master 0     127.0.0.1:10911  takes messages
///               ├─ slave 1   127.0.0.1:10931  in step
///               └─ slave 2   127.0.0.1:10951  1.2 MiB behind
std::string replication_drawing(const cluster_report& report, wall_time_ms now);

/// A row for each site and each learner; empty without any.
std::string site_drawing(const cluster_report& report);

/// A row for each name server.
std::string name_server_drawing(const cluster_report& report);

/// How a missing broker comes back, or is forgotten.
std::string way_back_of(const missing_broker& broker, const cluster_report& report);

} // namespace cafmq
