#pragma once

#include <string>

#include "messages/operations.hpp"

namespace cafmq {

/// Carries all of a `recall_message` to another process. Response: `message_recalled`.
struct recall_in_topic {
  std::string unique_key;
  topic_name topic;
  wall_time_ms due = 0;
};
CAFMQ_INSPECT(recall_in_topic, unique_key, topic, due)

} // namespace cafmq
