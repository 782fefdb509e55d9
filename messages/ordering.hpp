#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "messages/ids.hpp"
#include "messages/wire.hpp"

namespace cafmq {

// How the brokers of a topic keep the order of its message groups (decision 0031).

/// A broker name's part of a layout. Of two, the greater one is valid.
struct layout_share {
  std::int64_t revision = 0;
  std::int32_t queues = 0; ///< that accept sends
  bool is_retired = false; ///< it has no messages left to wait for
  bool is_removed = false; ///< by the setting retiredBrokers, whatever messages it had

  auto operator<=>(const layout_share&) const = default;
};
CAFMQ_WIRE(layout_share)

/// The queues over which a topic's message groups are hashed.
using queue_layout = std::map<broker_name, layout_share>;

/// Response: `layout_report`. Errors: is_slave, topic_not_exist; not_supported, if the topic
/// cannot have a layout here.
struct get_layout {
  topic_name topic;
  std::int64_t version = 0;
  group_name group{}; ///< empty: one that has consumed nothing
  client_id member{}; ///< of a broadcasting group, each of whose members has its own progress
};
CAFMQ_WIRE(get_layout)

struct layout_report {
  queue_layout layout;      ///< as it is in the broker's log
  bool has_backlog = false; ///< the group has unfinished messages from before that version here
  /// The message groups of that backlog, as in `open_message::order`; empty: unknown.
  std::vector<std::uint32_t> message_groups{};
  wall_time_ms keys_until = 0; ///< as in `layout_record`
};
CAFMQ_WIRE(layout_report)

} // namespace cafmq
