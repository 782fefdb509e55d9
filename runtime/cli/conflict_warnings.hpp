#pragma once

#include <string>
#include <vector>

#include "actors/rules/feature_conflicts.hpp"
#include "runtime/admin/admin.hpp"

namespace cafmq::program {

/// What a command is about. By default: the whole cluster as it is.
struct conflict_scope {
  topic_name topic{};
  std::string broker{};
  topic_alteration change{}; ///< that the topic is about to get
};

/// Leaves out the brokers that do not respond, and what the user may not see.
std::vector<conflict_findings::finding> find_conflicts(admin& cluster, const conflict_scope& scope);
/// Prints them to standard error.
void warn_of_conflicts(admin& cluster, const conflict_scope& scope);

} // namespace cafmq::program
