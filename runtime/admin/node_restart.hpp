#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include "config/settings.hpp"
#include "runtime/admin/cluster_questions.hpp"
#include "runtime/admin/reports/cluster_report.hpp"

// The restart of one node while the cluster serves: for `cluster rollout`, `cluster restart` and
// the simulator. They differ in how they start a process.

namespace cafmq::administration {

struct restarted_node {
  std::string name;
  std::string host;       ///< as restart_rules.hpp takes it
  const settings& former; ///< with which it runs now
  const settings& values; ///< with which it will start
  bool is_serving = true; ///< false: nobody relies on it, so it may stop at once
};

/// The functions that return a string return a problem, or nothing.
struct node_control {
  std::function<std::string()> restart;
  std::function<bool()> has_exited{};
  /// A further check, once the cluster reports that the node serves.
  std::function<std::string(const cluster_report&)> probe{};
};

struct restart_options {
  /// False, for a trial cluster: a node restarts although no other can take its place, and the
  /// cluster need only become as healthy as it was.
  bool needs_redundancy = true;
  std::chrono::seconds timeout{600}; ///< of each wait
  /// No broker of a standby site is registered, so none names the controllers.
  std::vector<std::string> controllers{};
  std::function<void(const std::string&)> report_wait{};
};

struct restart_outcome {
  std::string problem{}; ///< empty: it serves again
  bool has_stopped = true;
};

/// What the decisions of a restart are based on.
result<cluster_report> site_state(const cluster_questions& cluster, const restart_options& options);

/// Waits until the cluster can do without the node, moves a master and its clients away, restarts
/// the node, and waits until the next one may stop.
restart_outcome restart_node(const cluster_questions& cluster, const restarted_node& node,
                             const node_control& control, const restart_options& options);

} // namespace cafmq::administration
