#pragma once

#include <string>
#include <vector>

#include "messages/ids.hpp"
#include "messages/topic_route.hpp"
#include "messages/wire.hpp"

namespace cafmq {

/// Asked by tools. Answer: `topic_overview`.
struct describe_topics {
  std::string pattern{}; ///< `*` stands for any text, `?` for one character; empty: all topics
};
CAFMQ_WIRE(describe_topics)

struct topic_summary {
  topic_name topic;
  std::vector<queue_route> queues{};  ///< on live brokers, sorted
  std::vector<queue_route> missing{}; ///< on missing ones, as they were
};
CAFMQ_WIRE(topic_summary)

struct topic_overview {
  std::vector<topic_summary> topics; ///< sorted
};
CAFMQ_WIRE(topic_overview)

} // namespace cafmq
