#pragma once

#include "messages/ids.hpp"
#include "messages/message.hpp"
#include "messages/wire.hpp"

namespace cafmq {

struct queue_position {
  local_queue queue;
  queue_offset offset; ///< next offset to consume
  queue_history history{};

  bool operator==(const queue_position&) const = default;
};
CAFMQ_WIRE(queue_position)

} // namespace cafmq
