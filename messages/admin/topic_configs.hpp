#pragma once

#include <vector>

#include "messages/admin.hpp"

namespace cafmq {

/// Answer: `topic_configs`, the broker's whole table or just `topic` when it is named.
struct get_topic_configs {
  topic_name topic;
};
CAFMQ_INSPECT(get_topic_configs, topic)

struct topic_configs {
  std::vector<topic_config> topics;
};
CAFMQ_INSPECT(topic_configs, topics)

} // namespace cafmq
