#pragma once

#include <string>
#include <vector>

#include "runtime/admin/admin.hpp"
#include "runtime/admin/reports/cluster_report.hpp"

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
};

/// What is known of a cluster when somebody looks whether it is well.
struct checked_cluster {
  cluster_report report;
  group_overview groups;
  std::vector<dead_letter_count> dead_letters{};
};

/// All that is wrong, the worst first.
std::vector<symptom> examine(const checked_cluster& cluster);

/// "trouble", "risk", "note".
const char* name_of(symptom::weight weight);

} // namespace cafmq
