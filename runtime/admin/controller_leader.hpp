#pragma once

#include <optional>
#include <string>
#include <vector>

#include "runtime/admin/cluster_questions.hpp"

namespace cafmq::administration {

struct leading_controller {
  controller_handle handle;
  controller_status status;
  std::string address;
};

struct leader_search {
  std::optional<leading_controller> leader;
  std::vector<controller_status> followers; ///< without a leader: all that have responded
};

/// A healthy cluster changes its leader too, as when a broker stops. So this waits up to 5 s for an
/// election, if a majority of the controllers responds.
leader_search find_leader(const cluster_questions& cluster,
                          const std::vector<std::string>& addresses);

/// The same, but it throws `refused` without a leader.
leading_controller leader_of(const cluster_questions& cluster,
                             const std::vector<std::string>& addresses);

[[noreturn]] void refuse_without_leader(const std::vector<std::string>& addresses);

} // namespace cafmq::administration
