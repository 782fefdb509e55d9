#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "messages/byte_block.hpp"
#include "messages/ids.hpp"
#include "messages/wire.hpp"

namespace cafmq {

/// Where a search for scheduled messages continues.
struct scheduled_cursor {
  std::int32_t level = 0; ///< a delay level; 0: messages with a delivery time of their own
  queue_offset offset{};

  auto operator<=>(const scheduled_cursor&) const = default;
};
CAFMQ_WIRE(scheduled_cursor)

/// To a master: messages of a topic that wait for their time. One request does a bounded part of
/// the search. Response: `scheduled_page`. Errors: is_slave, system_busy, io_error.
struct list_scheduled {
  topic_name topic;  ///< to which they will be delivered; empty: any
  std::string key{}; ///< a message key or a unique key; empty: any
  wall_time_ms due_from = 0;
  wall_time_ms due_until = INT64_MAX; ///< inclusive
  scheduled_cursor from{};
};
CAFMQ_WIRE(list_scheduled)

struct scheduled_page {
  byte_block records{};            ///< as they wait
  std::vector<wall_time_ms> due{}; ///< of each record
  bool is_last = false;
  scheduled_cursor next{};
};
CAFMQ_WIRE(scheduled_page)

} // namespace cafmq
