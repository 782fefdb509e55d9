#pragma once

#include <string>
#include <vector>

#include "runtime/admin/admin.hpp"
#include "runtime/admin/reports/cluster_report.hpp"
#include "runtime/admin/reports/health_state.hpp"
#include "runtime/metrics/node_figures.hpp"

namespace cafmq {

/// Something that is wrong with a cluster, or may become so.
struct symptom {
  enum class weight : std::uint8_t {
    trouble, ///< messages are lost, refused or not consumed
    risk,    ///< works, and something that is likely makes trouble of it
    note,    ///< good to know
  };
  weight how_bad = weight::note;
  std::string what; ///< a sentence
  std::string way_out{};
  std::string group{}; ///< that it is about; empty: none
  health_state state = health_state::other;
};

/// What is known of a cluster when somebody looks whether it is well.
struct checked_cluster {
  cluster_report report;
  group_overview groups;
  std::vector<dead_letter_count> dead_letters{};
  std::vector<waiting_transaction> transactions{}; ///< open ones
};

// The health model. Commands, the console and the metrics show its findings.

/// All that is wrong, the worst first.
std::vector<symptom> examine(const checked_cluster& cluster);

/// The part of it that one node can see by itself.
std::vector<symptom> examine_node(const node_figures& node, wall_time_ms now);

/// Whether there is no outage.
bool is_well(const cluster_report& report);

/// What needs an operator, one line each, with the way out.
std::vector<std::string> problems_of(const cluster_report& report);

/// "trouble", "risk", "note".
const char* name_of(symptom::weight weight);

} // namespace cafmq
