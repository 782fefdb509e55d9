#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "messages/ids.hpp"

// Which master should move so that the machines have equal numbers of masters.

namespace cafmq {

struct broker_settings;

struct replica_placement {
  std::string machine{};   ///< empty: unknown, because it is not running
  bool is_healthy = false; ///< it runs, is in sync and has no fault
};

struct broker_placement {
  broker_name name;
  std::int64_t master = 0;
  std::map<std::int64_t, replica_placement> replicas{}; ///< by id, with the master
  bool is_pinned = false;                               ///< an operator has chosen its master
  std::string drain_target{};
};

struct master_move {
  broker_name broker;
  std::int64_t successor = 0;
  std::string machine; ///< of the successor
};

/// broker.machineName, or else the host of `address`.
std::string machine_of_replica(const broker_settings& settings, const std::string& address);

/// Includes the machines that have only slaves.
std::map<std::string, int> masters_per_machine(const std::vector<broker_placement>& brokers);

/// The next switchover towards the most even spread; nullopt when that is reached. Repeated moves
/// always reach it, and none raises the highest number of masters on a machine.
///
/// A master stays if it is pinned, takes part in a drain, or has an unhealthy replica. No master
/// moves to a machine that is `excluded` or has an unhealthy replica.
std::optional<master_move> next_master_move(const std::vector<broker_placement>& brokers,
                                            std::set<std::string> excluded = {});

} // namespace cafmq
