#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "actors/rules/master_balance.hpp"

namespace cafmq {

/// When the controller leader may move a master for balance, and to which machines it may not. A
/// new leader starts with a new schedule.
class balance_schedule {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// Longer than the gaps between the restarts of a rolling update.
  static constexpr std::chrono::seconds stable_period{30};
  /// A switchover has succeeded or failed after this time.
  static constexpr std::chrono::seconds move_interval{6};
  /// A former master may forward requests for two minutes before a rollout restarts it.
  static constexpr std::chrono::minutes maintenance_pause{5};
  /// A move has failed if its master is replaced within this time.
  static constexpr std::chrono::hours trial_period{1};
  static constexpr std::chrono::hours backoff_max{8};

  struct replica_view {
    std::string process{}; ///< differs after a restart; empty: it is not running
    bool is_healthy = false;

    bool operator==(const replica_view&) const = default;
  };
  struct broker_view {
    std::int64_t master = 0;
    std::map<std::int64_t, replica_view> replicas{};

    bool operator==(const broker_view&) const = default;
  };
  using cluster_view = std::map<broker_name, broker_view>;

  /// Any change, other than the result of a move, starts the `stable_period` again.
  void observe(cluster_view cluster, time_point now);
  const cluster_view& observed() const { return cluster_; }

  bool is_due(time_point now) const { return now >= due_; }
  /// Whether a move of this master was ordered, and may still happen.
  bool is_moving(const broker_name& broker, time_point now) const;
  /// The machines to which a move has failed lately. Each further failure quadruples the wait.
  std::set<std::string> excluded_machines(time_point now) const;

  void note_move(const master_move& move, time_point now);
  void note_no_move(time_point now) { postpone(now + stable_period); }
  /// An operator or a tool changes this master, perhaps to empty a machine.
  void note_promotion(const broker_name& broker, time_point now);

private:
  struct recent_move {
    master_move move;
    time_point at;
  };
  struct backoff {
    std::chrono::seconds length{0};
    time_point until{};
  };

  void postpone(time_point until);
  void review_moves(time_point now);

  cluster_view cluster_;
  time_point due_{};
  std::map<broker_name, recent_move> moves_; ///< those in their `trial_period`
  std::map<std::string, backoff> backoffs_;  ///< by machine
};

} // namespace cafmq
