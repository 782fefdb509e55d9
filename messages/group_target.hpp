#pragma once

#include <cstdint>
#include <optional>

#include "messages/ids.hpp"

namespace cafmq {

/// Where a group shall go on in a topic.
struct group_target {
  enum class to : std::uint8_t {
    first,  ///< at the oldest messages: all come again
    last,   ///< at the end: what waits is skipped
    time,   ///< at the first message that was stored then, `value` in ms since 1970, or later
    offset, ///< at `value`, or as near as the queue has it
    group,  ///< where `group` is
  };
  to place = to::last;
  std::int64_t value = 0;
  group_name group{};
  std::optional<queue_id> queue{};     ///< only in the queues with this id
  std::optional<broker_name> broker{}; ///< only in those of this broker
};

} // namespace cafmq
