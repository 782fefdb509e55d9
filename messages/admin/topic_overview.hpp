#pragma once

#include <string>
#include <vector>

#include "messages/name_server.hpp"

namespace cafmq {

/// Asked by tools. Answer: `topic_overview`.
struct describe_topics {
  std::string pattern{}; ///< `*` stands for any text, `?` for one character; empty: all topics
};
CAFMQ_INSPECT(describe_topics, pattern)

struct topic_summary {
  topic_name topic;
  std::vector<queue_route> queues{};  ///< on live brokers, sorted
  std::vector<queue_route> missing{}; ///< on missing ones, as they were
};
CAFMQ_INSPECT(topic_summary, topic, queues, missing)

struct topic_overview {
  std::vector<topic_summary> topics; ///< sorted
};
CAFMQ_INSPECT(topic_overview, topics)

} // namespace cafmq
