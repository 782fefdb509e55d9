#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <string>

#include "config/broker_config.hpp"
#include "runtime/metrics/node_figures.hpp"

namespace cafmq::web {

/// Decides what /ready answers. Rolling restarts go by it, so a slave is ready only if it could
/// take over from its master. Thread-safe.
class readiness {
public:
  explicit readiness(const broker_config& broker)
      : has_controllers_(!broker.controller_addr.empty()),
        behind_bytes_max_(broker.ha_slave_fallbehind_max) {}

  /// Why the node is not ready; empty: it is.
  std::string obstacle(const node_figures& figures);
  /// The same without the controller next to a name server. `look` waits so long for each role. A
  /// balancer gives the check a second, so it waits that long only for a role that counts.
  std::string probe(const std::function<node_figures(std::chrono::milliseconds)>& look);

private:
  std::string obstacle_of_slave(const broker_figures& broker);

  const bool has_controllers_;
  const std::int64_t behind_bytes_max_;
  /// Since it connected to its master. A slave under load is often a little behind.
  std::atomic<bool> has_caught_up_{false};
};

} // namespace cafmq::web
