#pragma once

#include <cstdint>
#include <vector>

#include "messages/ids.hpp"
#include "messages/inspect.hpp"

namespace cafmq {

/// A master that has stopped for good in favor of the other site, and the log that it has left.
struct site_handover {
  std::int64_t epoch = 0; ///< of that master; 0: there is no handover
  log_position log_end{}; ///< without a handover, it carries `chosen_at` of site_rules.hpp
  std::vector<std::int64_t> in_sync{}; ///< who could still be elected in its place

  bool operator==(const site_handover&) const = default;
};
CAFMQ_INSPECT(site_handover, epoch, log_end, in_sync)

/// What a replica stores about its site.
struct site_role {
  /// Grows with each move. One site at most is active in a generation.
  std::int64_t generation = 0;
  bool is_active = true; ///< else it is a learner
  site_handover handover{};

  bool operator==(const site_role&) const = default;
};
CAFMQ_INSPECT(site_role, generation, is_active, handover)

} // namespace cafmq
