#pragma once

#include <cstdint>
#include <vector>

#include "messages/group_settings.hpp"
#include "messages/queue_bounds.hpp"
#include "messages/wire.hpp"

namespace cafmq {

/// Which dead letters of a group are resent or discarded. Response: `dead_letter_queues`.
struct get_dead_letters {
  group_name group;
};
CAFMQ_WIRE(get_dead_letters)

struct dead_letter_queue {
  queue_id queue;
  queue_bounds bounds;
  /// The group's offset. No dead letter before it waits; those outside `settled` were resent.
  queue_offset passed{};
  std::vector<settled_range> settled{}; ///< ascending and disjoint
};
CAFMQ_WIRE(dead_letter_queue)

struct dead_letter_queues {
  std::vector<dead_letter_queue> queues; ///< none: the group has no dead-letter topic here
  /// Later requests see all records before it. For `return_messages::unless_since`.
  log_position log_end{};
};
CAFMQ_WIRE(dead_letter_queues)

/// Records that dead letters were resent or are discarded. Those that no longer wait stay as they
/// are. Response: `dead_letters_settled`, when the replicas have the change. Errors:
/// group_not_exist, invalid_parameter, io_error, outcome_unknown.
struct settle_dead_letters {
  group_name group;
  std::vector<settled_range> ranges;
};
CAFMQ_WIRE(settle_dead_letters)

struct dead_letters_settled {
  std::int64_t count = 0; ///< that had waited
};
CAFMQ_WIRE(dead_letters_settled)

} // namespace cafmq
