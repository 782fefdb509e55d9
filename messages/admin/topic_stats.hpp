#pragma once

#include <cstdint>
#include <vector>

#include "messages/admin.hpp"

namespace cafmq {

/// Answer: `topic_stats`, of the queues that the topic has.
struct get_topic_stats {
  topic_name topic;
  /// Look at this many queues at least: those that were taken from the topic may hold messages.
  std::int32_t queues_min = 0;
};
CAFMQ_INSPECT(get_topic_stats, topic, queues_min)

struct queue_stats {
  queue_id queue;
  queue_bounds bounds;
};
CAFMQ_INSPECT(queue_stats, queue, bounds)

struct topic_stats {
  std::vector<queue_stats> queues;
};
CAFMQ_INSPECT(topic_stats, queues)

} // namespace cafmq
