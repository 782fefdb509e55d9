#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "messages/byte_block.hpp"
#include "messages/ids.hpp"
#include "messages/wire.hpp"

namespace cafmq {

/// The record at a log position. Answer: `found_messages` with one record. Error:
/// message_not_found.
struct view_message {
  log_position position;
};
CAFMQ_WIRE(view_message)

/// Messages of a topic with a key, by the key index. Answer: `found_messages`; hash collisions are
/// still in it, the asker compares.
struct query_messages {
  topic_name topic; ///< empty: all topics; more than `count_max` messages are an error then
  std::string key;  ///< a message key or a unique key
  std::int32_t count_max = 32;
  wall_time_ms begin = 0;
  wall_time_ms end = INT64_MAX;
  bool skips_tier = false;
  /// Prefers the newest message whose whole KEYS property is `key`.
  bool wants_latest = false;
};
CAFMQ_WIRE(query_messages)

struct found_messages {
  std::int32_t count = 0;
  budgeted<byte_block> records;
};
CAFMQ_WIRE(found_messages)

} // namespace cafmq
