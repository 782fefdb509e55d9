#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "messages/byte_block.hpp"
#include "messages/controlling.hpp"
#include "messages/group_progress.hpp"
#include "messages/ids.hpp"
#include "messages/log_extent.hpp"
#include "messages/queue_position.hpp"
#include "messages/wire.hpp"

namespace cafmq {

// What the members of one broker name say to each other: a master, and the slaves that copy its log
// and its metadata. The front door of the one that is asked takes every letter.

/// A member wants to copy the log of another one, and says what it has. Answer: `followed_log`.
/// Errors: broker_not_exist, when the other one has another broker name; is_slave, when it does not
/// lead; invalid_parameter, when the files of the two logs differ in size.
struct follow_log {
  broker_name broker;
  std::int64_t member = 0; ///< who asks: its broker id
  std::string address;     ///< host:port, as others reach it
  std::string copy_id;     ///< another one with a new disk, and after a power cut
  std::int64_t reign = 0;  ///< the newest one that it has heard of
  std::int64_t segment_bytes = 0;
  log_extent log;
};
CAFMQ_WIRE(follow_log)

/// How the log that is to be copied compares to the copy. Both are equal up to `common_end`, by
/// their epochs; `common_crc`, of the last `common_bytes` before it, proves it.
struct followed_log {
  std::int64_t reign = 0; ///< of the answering master
  log_extent log;
  log_position common_end; ///< before `log.begin`: they have nothing in common
  std::int32_t common_bytes = 0;
  std::uint32_t common_crc = 0;
  /// For a copy that begins at `log.begin`: where each queue begins there.
  std::vector<queue_position> queue_starts;
  std::vector<topic_deletion> deletions; ///< all that the log knows of
};
CAFMQ_WIRE(followed_log)

/// Asks for the log from `from` on, or from the end of the last piece, and says with it that
/// everything before `from` is copied, and synced if the pieces ask for that. Without news the
/// answer waits, up to `suspend`. Answer: `log_piece`. Errors: is_slave, when the other one does
/// not lead in this reign, or does not know the member; message_not_found, when the log begins
/// later.
struct copy_log {
  std::int64_t member = 0;
  std::int64_t reign = 0;
  log_position from;
  std::int32_t bytes_max = 0;
  std::chrono::milliseconds suspend{0};
};
CAFMQ_WIRE(copy_log)

/// Whole records, or the head of the blank that ends a file, or bytes that the disk has damaged.
struct log_piece {
  log_position from;
  byte_block bytes; ///< none: there is no news
  log_position end; ///< of the whole log
  /// Consumers may read up to here: it cannot be lost any more.
  log_position confirmed;
  bool is_damaged = false;                 ///< `bytes` cannot be read as records
  std::vector<topic_deletion> deletions{}; ///< new ones
  bool wants_sync = false; ///< the master has SYNC_FLUSH, so it counts only what is on disk
};
CAFMQ_WIRE(log_piece)

/// Asks for sound records in the place of damaged ones. Answer: `log_piece` with the first that are
/// there. Error: message_not_found, when there are none.
struct get_records {
  log_position begin;
  log_position end;
  log_extent log;              ///< who asks: only what both logs have in common fits
  bool wants_retained = false; ///< the pending records of expired segments, in place of the log
};
CAFMQ_WIRE(get_records)

/// A master that has lost its log asks a slave whose metadata is only in its files, because Apache,
/// an editor or a release before 1.2 has written them. Response: `metadata_copy`.
struct copy_metadata {};
CAFMQ_WIRE(copy_metadata)

struct metadata_copy {
  std::string topics; ///< the text of config/topics.json
  std::string groups; ///< of config/subscriptionGroup.json
  std::vector<group_progress> progress;
};
CAFMQ_WIRE(metadata_copy)

/// A master that starts tells its slaves, before it serves anybody: one that stood in for it stops,
/// and gives back what its groups have done meanwhile. Answer: `acting_ended`.
struct end_acting {
  broker_name broker;
  std::string address; ///< of the master
};
CAFMQ_WIRE(end_acting)

struct acting_ended {
  bool has_acted = false; ///< false: the groups are as the master had them
  std::vector<group_progress> groups;
};
CAFMQ_WIRE(acting_ended)

/// A slave that stood in for a master that was only silent gives back what its groups have done.
/// Answer: `groups_returned`.
struct return_groups {
  std::vector<group_progress> groups;
};
CAFMQ_WIRE(return_groups)

struct groups_returned {};
CAFMQ_WIRE(groups_returned)

} // namespace cafmq
