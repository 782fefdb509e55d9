#pragma once

#include <cstdint>
#include <vector>

#include "messages/ids.hpp"
#include "messages/wire.hpp"

namespace cafmq {

/// A master that has stopped for good in favor of the other site, and the log that it has left.
struct site_handover {
  std::int64_t epoch = 0; ///< of that master; 0: there is no handover
  log_position log_end{};
  std::vector<std::int64_t> in_sync{}; ///< who could still be elected in its place

  bool operator==(const site_handover&) const = default;
};
CAFMQ_WIRE(site_handover)

/// What a replica stores about its site.
struct site_role {
  /// Grows with each move. One site at most is active in a generation.
  std::int64_t generation = 0;
  bool is_active = true; ///< else it is a learner
  site_handover handover{};
  /// When the active site was chosen; 0: unknown. Sites that are forced while they are apart cannot
  /// count each other's generations.
  wall_time_ms chosen_at = 0;

  bool operator==(const site_role&) const = default;
};
CAFMQ_WIRE(site_role)

} // namespace cafmq
