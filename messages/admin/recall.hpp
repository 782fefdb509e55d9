#pragma once

#include <string>

#include "messages/ids.hpp"
#include "messages/message.hpp"
#include "messages/wire.hpp"

namespace cafmq {

/// A message that waits for its delivery time is not to be delivered. Answer: `message_recalled`.
/// Errors: message_not_found, when none with this unique key waits here; invalid_parameter, when it
/// is due within a second.
struct recall_message {
  std::string unique_key;
  topic_name topic{}; ///< only a message for this topic; empty: any

  /// When the sender says that it is due; 0: unknown. With it, a message is also recalled that the
  /// key index does not find.
  wall_time_ms due = 0;
};
CAFMQ_WIRE(recall_message)

struct message_recalled {
  topic_name topic;     ///< where it would have come
  wall_time_ms due = 0; ///< and when
};
CAFMQ_WIRE(message_recalled)

} // namespace cafmq
