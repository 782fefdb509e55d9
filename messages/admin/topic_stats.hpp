#pragma once

#include <cstdint>
#include <vector>

#include "messages/ids.hpp"
#include "messages/queue_bounds.hpp"
#include "messages/wire.hpp"

namespace cafmq {

/// Answer: `topic_stats`, of the queues that the topic has.
struct get_topic_stats {
  topic_name topic;
  /// Look at this many queues at least: those that were taken from the topic may hold messages.
  std::int32_t queues_min = 0;
};
CAFMQ_WIRE(get_topic_stats)

struct queue_stats {
  queue_id queue;
  queue_bounds bounds;
};
CAFMQ_WIRE(queue_stats)

struct topic_stats {
  std::vector<queue_stats> queues;
};
CAFMQ_WIRE(topic_stats)

} // namespace cafmq
