#pragma once

#include <optional>
#include <string>
#include <vector>

#include "runtime/testing/scenario/chronicle.hpp"

namespace cafmq::scenario {

/// A promise or an expectation, and whether the run kept it.
struct verdict {
  std::string promise; ///< a short sentence: `nothing acknowledged is lost`
  bool is_kept = true;
  std::string detail{}; ///< what was seen, and where; also of kept ones, where it is a figure
  std::optional<story_time> at{};  ///< when a broken one broke, where one moment shows it
  std::string who{};               ///< the process or the group that shows it
  allowance_counts allowed{};      ///< the cases that would have broken it without an allowance
  std::int64_t inputs = 0;         ///< the things that it examined; with none it cannot fail
  bool is_checked = true;          ///< false: the run has no evidence for it, and `detail` says why
  std::vector<std::string> lost{}; ///< messages with SEND_OK, whether or not that is permitted

  bool permits_loss() const { return is_kept && !lost.empty(); }
};

/// Judges a run by the general promises, and then by what the story expects. Always in the same
/// order, so that runs can be compared.
std::vector<verdict> judge(const story& of, const chronicle& run);

/// Where a name server tells something else of the story's topics than the brokers do, in a
/// sentence; empty: nowhere.
std::string topic_difference(const story& of, const std::vector<broker_topics>& tables);

} // namespace cafmq::scenario
