#pragma once

#include <string>

#include "messages/admin.hpp"

namespace cafmq {

/// A message that waits for its delivery time is not to be delivered. Answer: `message_recalled`.
/// Errors: message_not_found, when none with this unique key waits here; invalid_parameter, when it
/// is due within a second.
struct recall_message {
  std::string unique_key;
  topic_name topic{}; ///< only a message for this topic; empty: any. It stays in the process
  /// When the sender says that it is due; 0: unknown. With it, a message is also recalled that the
  /// key index does not find. It stays in the process.
  wall_time_ms due = 0;
};
CAFMQ_INSPECT(recall_message, unique_key)

struct message_recalled {
  topic_name topic;     ///< where it would have come
  wall_time_ms due = 0; ///< and when
};
CAFMQ_INSPECT(message_recalled, topic, due)

} // namespace cafmq
