#pragma once

#include <cstdint>
#include <string>

#include "messages/ids.hpp"
#include "messages/queue_position.hpp"
#include "messages/wire.hpp"

namespace cafmq {

/// How far a group is with one stored message. Response: `message_progress`. Error:
/// group_not_exist.
struct get_message_progress {
  group_name group;
  queue_position message;
  std::string properties{}; ///< its message group and its lite topic
};
CAFMQ_WIRE(get_message_progress)

/// The members of a broadcasting group that subscribe to the topic, running or not. Of those that
/// are in no other count, the broker does not know whether they have consumed the message.
struct broadcast_counts {
  std::int32_t members = 0;
  std::int32_t consumed = 0;
  std::int32_t in_flight = 0;
  std::int32_t waiting = 0;
};
CAFMQ_WIRE(broadcast_counts)

enum class delivery_stage : std::uint8_t {
  unread,   ///< no present consumer has got it
  held,     ///< a consumer has pulled or popped it
  returned, ///< a pop has failed, has timed out, or was extended
  finished, ///< before the group's offset, or acknowledged
};

struct message_progress {
  delivery_stage stage = delivery_stage::unread;
  bool has_offset = false;      ///< the group has begun in this queue
  std::int32_t deliveries = 0;  ///< by pops
  wall_time_ms visible_at = 0;  ///< of a popped one; 0: now
  broadcast_counts broadcast{}; ///< with members, the fields above are unused
};
CAFMQ_WIRE(message_progress)

} // namespace cafmq
