#pragma once

#include <caf/actor_system.hpp>
#include <chrono>
#include <memory>
#include <mutex>
#include <optional>

#include "actors/broker/shared/load.hpp"
#include "messages/handles/controller.hpp"
#include "messages/handles/gateway_host.hpp"
#include "messages/handles/name_server.hpp"
#include "messages/lag_snapshot.hpp"
#include "runtime/metrics/node_figures.hpp"

namespace cafmq {

/// Looks at the roles of a node for those who watch it. Any thread may ask, and none waits for
/// longer than it says.
class figures_desk {
public:
  struct roles {
    gateway_host_handle broker; ///< null: there is none, and so with the others
    std::shared_ptr<const broker_counters> counters;
    name_server_handle name_server;
    controller_handle controller;
  };

  figures_desk(caf::actor_system& system, roles watched)
      : system_(system), roles_(std::move(watched)) {}

  node_figures look(std::chrono::milliseconds patience) { return look(patience, patience); }
  /// A broker that responds in time gets `for_groups` from the start for their lag; 0: no groups.
  node_figures look(std::chrono::milliseconds patience, std::chrono::milliseconds for_groups);

private:
  using time_point = std::chrono::steady_clock::time_point;

  void count(broker_figures& found) const;
  /// Takes what a broker has said, if anything, and shows what it has said last.
  void remember(std::optional<broker_status> status, broker_figures& found);
  void remember(std::optional<lag_snapshot> groups, broker_figures& found);

  caf::actor_system& system_;
  roles roles_;
  std::mutex mutex_;
  std::optional<broker_status> status_; ///< as it was heard last, and so are the groups
  lag_snapshot groups_;
  time_point heard_{};
  time_point groups_heard_{};
};

} // namespace cafmq
