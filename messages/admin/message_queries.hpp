#pragma once

#include <cstdint>
#include <memory>
#include <optional>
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

/// Where a query by key continues. It reads from the newest message to the oldest.
struct key_cursor {
  log_position before{INT64_MAX};
  wall_time_ms stored_max = INT64_MAX; ///< no message before that position is newer
};
CAFMQ_WIRE(key_cursor)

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
  /// Asks for one page of all messages with the key, which needs a topic. Pages can be empty, are
  /// not cut at maxMsgsNumBatch, and can have messages just outside the time range.
  std::optional<key_cursor> page{};
  /// If the index has this many entries for the page, the response has only the position behind
  /// them.
  std::int32_t skips = 0;
};
CAFMQ_WIRE(query_messages)

struct found_messages {
  std::int32_t count = 0;
  budgeted<byte_block> records;
  std::optional<key_cursor> next{}; ///< of a page that is not the last one
  bool lacks_corrupt = false;       ///< a page has passed over corrupt or lost messages
};
CAFMQ_WIRE(found_messages)

} // namespace cafmq
