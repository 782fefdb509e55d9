#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "messages/byte_block.hpp"
#include "messages/ids.hpp"
#include "messages/inspect.hpp"
#include "messages/message.hpp"

namespace cafmq {

/// What a pull may return, decided at the broker.
struct message_filter {
  /// Java hashes of the wanted tags, sorted; empty: everything. The client compares the tags
  /// themselves.
  std::vector<std::int32_t> codes;
  std::string properties{}; ///< an SQL92 condition on the properties; empty: none

  bool accepts(std::int64_t tags_code) const;
  bool operator==(const message_filter&) const = default;
};
CAFMQ_INSPECT(message_filter, codes, properties)
using tag_filter = message_filter; ///< its name in version 0.1

/// Most that one pull may ask for; a broker takes larger wishes for these. The bytes of a pull are
/// copied, framed and parsed as one piece on both sides: 64 times the usual pull, and far below the
/// 4 GiB that a frame's length can say.
inline constexpr std::int32_t pull_count_limit = 16'384;
inline constexpr std::int32_t pull_bytes_limit = 16 * 1024 * 1024;

enum class pull_purpose : std::uint8_t {
  consume,
  // A group reads for its members:
  pop,         ///< messages that it has never delivered
  ordered_pop, ///< likewise, to deliver them by message group
  other,       ///< redeliveries, and lite topics
  probe,       ///< waits for a message without consuming it
};

/// Whether a pull gets the record with this offset and these properties. Any thread may call it.
using record_selector = std::function<bool(queue_offset, std::string_view properties)>;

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

  // These stay in the process.
  pull_purpose purpose = pull_purpose::consume;
  bool is_admitted = false; ///< unused; programs of release 1.2 may name it
  std::shared_ptr<const record_selector>
    selects{}; ///< applies in addition to `filter`; may be null
};
CAFMQ_INSPECT(pull_messages, group, client, topic, queue, from, count_max, bytes_max, suspend,
              filter, broadcasting, history)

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
  byte_block records;                  ///< whole records in commit-log layout, in queue order
  queue_history history{};             ///< the life of the queue that all offsets here belong to
  std::vector<queue_offset> damaged{}; ///< between `from` and `next`, but the disk has damaged them
  /// The member of the broker name that the next pull had better go to: 0 the master, above 0 the
  /// slave of that id, which reads old messages from its own disk.
  std::int64_t suggested_member = 0;
  /// Stays in the process. Other reads may wait until its last copy is gone, so do not keep it.
  std::shared_ptr<void> charge{};
  /// For `pull_purpose::ordered_pop`: message groups, as in `open_message::order`, that must not be
  /// delivered from this offset on. It stays in the process.
  std::map<std::uint32_t, queue_offset> held{};
};
CAFMQ_INSPECT(pulled_messages, status, next, min, max, count, records, history, damaged,
              suggested_member)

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
  bool is_handover = false;      ///< from a lane, so they do not wait; it stays in the process
};
CAFMQ_INSPECT(return_messages, group, records, failures, delay_level, retries_max)

/// Asked by consumers and tools. Answer: `queue_bounds`.
struct get_queue_bounds {
  topic_name topic;
  queue_id queue;
};
CAFMQ_INSPECT(get_queue_bounds, topic, queue)

struct queue_bounds {
  queue_offset min;               ///< the oldest message that can be read
  queue_offset max;               ///< where the next message will go
  wall_time_ms min_timestamp = 0; ///< store time of the oldest and the newest message; 0: none
  wall_time_ms max_timestamp = 0;
};
CAFMQ_INSPECT(queue_bounds, min, max, min_timestamp, max_timestamp)

enum class time_boundary : std::uint8_t {
  lower = 0, ///< the smallest offset with store time >= t
  upper = 1, ///< the largest offset with store time <= t
};

/// As `search_offset::timestamp`: finds the oldest message that is still in the commit log, and not
/// only in the tier or kept by compaction. Releases before 1.3 find the oldest of all.
inline constexpr wall_time_ms earliest_local_time = INT64_MIN;

/// Which offset belongs to a time? Answer: `found_offset`, within min..max.
struct search_offset {
  topic_name topic;
  queue_id queue;
  wall_time_ms timestamp = 0;
  time_boundary boundary = time_boundary::lower;
};
CAFMQ_INSPECT(search_offset, topic, queue, timestamp, boundary)

struct found_offset {
  queue_offset offset;
};
CAFMQ_INSPECT(found_offset, offset)

} // namespace cafmq
