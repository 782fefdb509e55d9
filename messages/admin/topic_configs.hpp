#pragma once

#include <vector>

#include "messages/ids.hpp"
#include "messages/topic.hpp"
#include "messages/wire.hpp"

namespace cafmq {

/// Answer: `topic_configs`, the broker's whole table or just `topic` when it is named.
struct get_topic_configs {
  topic_name topic;
};
CAFMQ_WIRE(get_topic_configs)

struct topic_configs {
  std::vector<topic_config> topics;
};
CAFMQ_WIRE(topic_configs)

} // namespace cafmq
