#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "messages/byte_block.hpp"
#include "messages/ids.hpp"
#include "messages/message.hpp"
#include "messages/message_filter.hpp"
#include "messages/wire.hpp"

namespace cafmq {

/// Most that one pull may ask for; a broker takes larger wishes for these. The bytes of a pull are
/// copied, framed and parsed as one piece on both sides: 64 times the usual pull, and far below the
/// 4 GiB that a frame's length can say.
inline constexpr std::int32_t pull_count_limit = 16'384;
inline constexpr std::int32_t pull_bytes_limit = 16 * 1024 * 1024;

/// A consumer asks for messages of one queue from `from` on. Without a match the queue holds the
/// request until one arrives or `suspend` has passed (RocketMQ: 15 s); 0 answers at once. A second
/// pull of the same client for the same queue replaces the first, which is answered empty. Answer:
/// `pulled_messages`. Errors: topic_not_exist, no_permission, invalid_parameter, system_busy,
/// service_not_available, subscription_parse_failed.
struct pull_messages {
  group_name group;
  client_id client;
  topic_name topic;
  queue_id queue;
  queue_offset from;
  std::int32_t count_max = 32;         ///< up to pull_count_limit
  std::int32_t bytes_max = 256 * 1024; ///< up to pull_bytes_limit; only a single message exceeds it
  std::chrono::milliseconds suspend{0};
  message_filter filter;
  bool broadcasting = false; ///< as `message_model` of the member
  queue_history history{};   ///< the life of the queue that `from` belongs to
};
CAFMQ_WIRE(pull_messages)

enum class pull_status : std::uint8_t {
  found = 0,
  no_new_message = 1,     ///< nothing at or after `from` yet
  no_matched_message = 2, ///< messages were there, none passed the filter; go on at `next`
  offset_illegal = 3,     ///< `from` is outside min..max; go on at `next`
  history_changed = 4,    ///< `from` belongs to an earlier life of the queue; go on at `next`
};

struct pulled_messages {
  pull_status status = pull_status::no_new_message;
  queue_offset next; ///< where to pull next
  queue_offset min;  ///< bounds of the queue now
  queue_offset max;
  std::int32_t count = 0;
  budgeted<byte_block> records;        ///< whole records in commit-log layout, in queue order
  queue_history history{};             ///< the life of the queue that all offsets here belong to
  std::vector<queue_offset> damaged{}; ///< between `from` and `next`, but the disk has damaged them
  /// The member of the broker name that the next pull had better go to: 0 the master, above 0 the
  /// slave of that id, which reads old messages from its own disk.
  std::int64_t suggested_member = 0;
  /// For `pull_purpose::ordered_pop`: message groups, as in `open_message::order`, that must not be
  /// delivered from this offset on.
  std::map<std::uint32_t, queue_offset> held{};
};
CAFMQ_WIRE(pulled_messages)

/// Listeners have failed with these messages: the broker stores them again, and they come in the
/// retry topic of the group when their wait is over, or go to the group's dead letters. Answer:
/// `send_receipt`, of where the first one waits. Errors: group_not_exist, and those of
/// `send_batch`; some may be stored then.
struct return_messages {
  group_name group;
  byte_block records;           ///< whole ones, as they were pulled from one queue
  std::int32_t failures = 1;    ///< how often each was delivered so far
  std::int32_t delay_level = 0; ///< 0: the wait grows with the failures; below 0: they come no more
  std::int32_t retries_max = -1; ///< then they are dead letters; below 0: as the group is set
  /// For an operator's redelivery. A message is not stored if the log has the same redelivery from
  /// this position on, and the receipt then lists it as a repeat.
  std::optional<log_position> unless_since{};
};
CAFMQ_WIRE(return_messages)

} // namespace cafmq
