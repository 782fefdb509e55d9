#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "messages/byte_block.hpp"
#include "messages/groups.hpp"
#include "messages/ids.hpp"
#include "messages/inspect.hpp"

namespace cafmq {

// What the members of one broker name say to each other: a master, and the slaves that copy its log
// and its metadata. The front door of the one that is asked takes every letter.

/// From `start` on the log was written in epoch `number`, up to the start of the next.
struct log_epoch {
  std::int64_t number = 0;
  log_position start;

  bool operator==(const log_epoch&) const = default;
};
CAFMQ_INSPECT(log_epoch, number, start)

/// What a log holds: `begin`..`end`, and in which epochs that was written.
struct log_extent {
  log_position begin;
  log_position end;
  std::vector<log_epoch> epochs;
  std::int64_t doubtful_bytes = 0; ///< at its end: the disk has damaged some of them
  /// Producers may have had SEND_OK for all before this. It stays in the process.
  log_position acknowledged{};
  bool has_messages = true; ///< false: only metadata, or nothing. It stays in the process, too.

  bool operator==(const log_extent&) const = default;
};
CAFMQ_INSPECT(log_extent, begin, end, epochs, doubtful_bytes)

/// A topic was deleted when the log ended at `log_end`: its records before that are no messages any
/// more, though the log still holds them.
struct topic_deletion {
  topic_name topic;
  log_position log_end;

  bool operator==(const topic_deletion&) const = default;
};
CAFMQ_INSPECT(topic_deletion, topic, log_end)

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
CAFMQ_INSPECT(follow_log, broker, member, address, copy_id, reign, segment_bytes, log)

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
CAFMQ_INSPECT(followed_log, reign, log, common_end, common_bytes, common_crc, queue_starts,
              deletions)

/// Asks for the log from `from` on, and says with it that everything before is copied. Without news
/// the answer waits, up to `suspend`. Answer: `log_piece`. Errors: is_slave, when the other one
/// does not lead in this reign, or does not know the member; message_not_found, when the log begins
/// later.
struct copy_log {
  std::int64_t member = 0;
  std::int64_t reign = 0;
  log_position from;
  std::int32_t bytes_max = 0;
  std::chrono::milliseconds suspend{0};
};
CAFMQ_INSPECT(copy_log, member, reign, from, bytes_max, suspend)

/// Whole records, or the head of the blank that ends a file, or bytes that the disk has damaged.
struct log_piece {
  log_position from;
  byte_block bytes; ///< none: there is no news
  log_position end; ///< of the whole log
  /// Consumers may read up to here: it cannot be lost any more.
  log_position confirmed;
  bool is_damaged = false;                 ///< `bytes` cannot be read as records
  std::vector<topic_deletion> deletions{}; ///< new ones
};
CAFMQ_INSPECT(log_piece, from, bytes, end, confirmed, is_damaged, deletions)

/// Asks for sound records in the place of damaged ones. Answer: `log_piece` with the first that are
/// there. Error: message_not_found, when there are none.
struct get_records {
  log_position begin;
  log_position end;
  log_extent log; ///< who asks: only what both logs have in common fits
};
CAFMQ_INSPECT(get_records, begin, end, log)

/// Who has a queue of a group. The next leader of the group leaves it to that member, if it comes.
struct queue_owner {
  local_queue queue;
  client_id client;
  bool is_locked = false; ///< it consumes in order: nobody else may begin while it may be at work

  bool operator==(const queue_owner&) const = default;
};
CAFMQ_INSPECT(queue_owner, queue, client, is_locked)

/// A message that the group has passed, but not finished.
struct open_message {
  queue_offset offset;
  std::int32_t deliveries = 0;
  wall_time_ms visible_at = 0; ///< a member has it until then
  std::uint32_t order = 0;     ///< its message group, as a number; 0: unknown
  /// The consumer that has an ordered message, as a number; 0: unknown. Not in this wire message.
  std::uint32_t holder = 0;

  bool operator==(const open_message&) const = default;
};
CAFMQ_INSPECT(open_message, offset, deliveries, visible_at, order)

/// What is known from `pop_progress::next` on, where blocked message groups were passed over. A
/// reader that ignores it redelivers messages, and loses none.
struct pop_lookahead {
  /// All before it is finished, but for `open` and `backlogs`; 0: nothing was passed over.
  queue_offset end{};
  std::vector<open_message> open{}; ///< ascending
  /// By `open_message::order`: no message of that message group was delivered from here on.
  std::map<std::uint32_t, queue_offset> backlogs{};

  bool operator==(const pop_lookahead&) const = default;
};

/// How far members that pop are in a queue: all before `next` is finished, but for `open`.
struct pop_progress {
  local_queue queue;
  /// When members began to pop here, or were moved by an operator: receipts from before are void.
  wall_time_ms since = 0;
  wall_time_ms saved_at = 0; ///< by the clock that says until when members have messages
  queue_offset next;
  std::vector<open_message> open{}; ///< ascending
  /// Since this log epoch, members may have popped messages from `next` on that are not listed.
  /// 0: the list is complete. It is in the log and in the files, but not in this wire message.
  std::int64_t unsaved_epoch = 0;
  pop_lookahead ahead{}; ///< not in this wire message either

  bool operator==(const pop_progress&) const = default;
  /// Where somebody goes on who knows nothing of single messages.
  queue_offset committed() const { return open.empty() ? next : open.front().offset; }
  /// From `end` on, the queue has other messages now.
  void cut(queue_offset end) {
    next = std::min(next, end);
    ahead.end = std::min(ahead.end, end);
    for (auto* some : {&open, &ahead.open})
      std::erase_if(*some, [&](const open_message& one) { return one.offset >= end; });
  }
  /// Offsets are saved more often: everything before `offset` is finished.
  void advance(queue_offset offset) {
    next = std::max(next, offset);
    for (auto* some : {&open, &ahead.open})
      std::erase_if(*some, [&](const open_message& one) { return one.offset < offset; });
  }
};
CAFMQ_INSPECT(pop_progress, queue, since, saved_at, next, open)

/// Everything that a broker keeps of a group, beside its settings.
struct group_progress {
  group_name group;
  std::vector<queue_position> offsets; ///< sorted by queue
  std::vector<queue_owner> owners{};   ///< likewise
  std::vector<pop_progress> popped{};  ///< likewise; it counts where it agrees with the offset

  bool operator==(const group_progress&) const = default;
};
CAFMQ_INSPECT(group_progress, group, offsets, owners, popped)

/// Asks for what has changed in the metadata since `revision`, and says with it that everything
/// before is copied. Without news the answer waits, up to `suspend`. Answer: `metadata_copy`.
struct copy_metadata {
  std::int64_t member = 0;
  std::int64_t revision = 0; ///< 0: everything
  std::chrono::milliseconds suspend{0};
};
CAFMQ_INSPECT(copy_metadata, member, revision, suspend)

/// The metadata as of `revision`, without what the asker has already.
struct metadata_copy {
  std::int64_t revision = 0;
  std::string topics;                  ///< the text of config/topics.json; empty: unchanged
  std::string groups;                  ///< of config/subscriptionGroup.json, likewise
  std::vector<group_progress> changed; ///< each takes the place of all that was known of the group
};
CAFMQ_INSPECT(metadata_copy, revision, topics, groups, changed)

/// A master that starts tells its slaves, before it serves anybody: one that stood in for it stops,
/// and gives back what its groups have done meanwhile. Answer: `acting_ended`.
struct end_acting {
  broker_name broker;
  std::string address; ///< of the master
};
CAFMQ_INSPECT(end_acting, broker, address)

struct acting_ended {
  bool has_acted = false; ///< false: the groups are as the master had them
  std::vector<group_progress> groups;
};
CAFMQ_INSPECT(acting_ended, has_acted, groups)

/// A slave that stood in for a master that was only silent gives back what its groups have done.
/// Answer: `groups_returned`.
struct return_groups {
  std::vector<group_progress> groups;
};
CAFMQ_INSPECT(return_groups, groups)

struct groups_returned {};
CAFMQ_INSPECT_EMPTY(groups_returned)

/// What a broker does for its name now.
enum class broker_duty : std::uint8_t {
  joining,   ///< it finds out what its duty is, and serves nobody
  leading,   ///< the master
  pausing,   ///< the master, about to hand over: it takes nothing new
  following, ///< a slave: it copies, and serves reads if it may
  acting,    ///< a slave without its master: consumers go on here
};

/// For people: "master", "slave", ...
const char* name_of(broker_duty duty);

/// A slave, as its master sees it.
struct copy_status {
  std::int64_t member = 0;
  std::string address;
  std::int64_t behind_bytes = 0;
  std::int64_t silent_ms = 0; ///< since it was heard of last
  bool is_in_sync = false;

  bool operator==(const copy_status&) const = default;
};
CAFMQ_INSPECT(copy_status, member, address, behind_bytes, silent_ms, is_in_sync)

/// Why a replica keeps its log, and does not follow its master.
enum class log_conflict : std::uint8_t {
  none,
  unrelated,    ///< the logs have nothing in common
  stale_master, ///< the master lacks acknowledged messages
};

/// How a broker stands to the others of its name.
struct replication_status {
  broker_duty duty = broker_duty::leading;
  std::int64_t member = 0;           ///< its own id, also while it is the master
  std::string master;                ///< the address that a slave copies; empty: none
  std::int64_t behind_bytes = 0;     ///< a slave; -1: unknown
  std::vector<copy_status> copies;   ///< a master's slaves, sorted by id
  std::vector<std::string> problems; ///< what needs an operator, one sentence each

  log_conflict conflict = log_conflict::none; ///< it stays in the process
};
CAFMQ_INSPECT(replication_status, duty, member, master, behind_bytes, copies, problems)

} // namespace cafmq
