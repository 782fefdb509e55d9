#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "messages/group_progress.hpp"
#include "messages/message_carrier.hpp"
#include "messages/replication.hpp"
#include "messages/replication_status.hpp"

namespace cafmq {

// What is said inside one broker about its part in replication. None of it leaves the process.
//
//   duty_keeper    decides what the broker is now, and tells the others
//   log_source     lets slaves copy the log, and knows how far each is
//   log_follower   copies log and metadata of another member

// -- to the commit log ----------------------------------------------------------------------------

/// When a send is acknowledged.
enum class copy_rule : std::uint8_t {
  none,       ///< as soon as it is stored here (ASYNC_MASTER)
  one_copy,   ///< when one slave has it, or with a status that says why not (SYNC_MASTER)
  all_copies, ///< when the write quorum of the in-sync replicas has it, which may be all of them
};

/// The in-sync replicas of a broker name with controllers.
struct replica_set {
  std::vector<std::int64_t> members; ///< sorted, with the master
  std::int32_t quorum = 0;           ///< how many have each acknowledged record; 0: all

  bool operator==(const replica_set&) const = default;
};

/// This log is the master's from now on: it is written in a new epoch. Answer: `log_extent`. Error:
/// io_error; then it does not lead.
struct lead_log {
  std::int64_t epoch = 0; ///< its number; 0: a new one
  copy_rule rule = copy_rule::none;
};

/// This log is a copy from now on, and takes no sends. What it holds behind `keep_until` is cut
/// off, since the master's log has other messages there. Answer: `log_extent`. Errors:
/// store_corrupt, when what is to be kept is not what the master has: nothing is changed then;
/// io_error.
struct begin_copy {
  log_position keep_until;
  std::int32_t common_bytes = 0; ///< of the master's log before `keep_until`, with their CRC
  std::uint32_t common_crc = 0;
  std::vector<log_epoch> epochs; ///< of the master's log
  /// Nothing is kept: the copy begins at `begin`, and its queues where these say. The store may
  /// need them without `is_anew`, too.
  bool is_anew = false;
  log_position begin;
  std::vector<queue_position> queue_starts;
  std::vector<topic_deletion> deletions;
  /// The master has what is removed, or has let it expire, so it is not set aside.
  bool is_redundant = false;
  /// What is removed may have been acknowledged, although this replica has not heard so.
  bool may_be_acknowledged = false;
};

/// The next piece of the copy. Answer: `copy_appended`. Errors: store_corrupt, when it does not fit
/// here; service_not_available, when the disk takes nothing.
struct append_copy {
  log_piece piece;
};

struct copy_appended {
  log_position end;
  bool awaits_sync = false; ///< the master may count on it only after `sync_log`
};

/// How far the copies are. Waiting sends that they have are answered.
struct copies_advanced {
  log_position copied;     ///< everything before counts as copied, by the rule that is in force
  bool has_copies = false; ///< false: there is none to wait for
  /// The master and the slaves that sends wait for.
  std::int32_t replicas = 1;
  /// all_copies: the slaves alone are a quorum for everything before. `copied` counts on the
  /// master.
  log_position copied_by_slaves{};
  std::int32_t replicas_min = 1; ///< that an acknowledgement needs, by the number of replicas
};

/// Sent once by the log source: it wants `log_grown` from now on.
struct watch_log {};

/// There are new records before `end`.
struct log_grown {
  log_position end;
  std::vector<topic_deletion> deletions{}; ///< that were made just now
  std::int64_t withheld_bytes = 0; ///< at the end: slaves get them only when they are synced here
  bool wants_sync = false;         ///< as in `log_piece`

  bool operator==(const log_grown&) const = default;
};

/// Asked by the others. Answer: `log_extent`.
struct get_log_extent {};

/// These records, or the head of the blank that ends a file, belong where the disk has damaged
/// some. Answer: `log_healed`. Errors:
/// message_not_found, message_illegal, io_error.
struct heal_log {
  log_position begin;
  byte_block records;
};

struct log_healed {
  log_position end; ///< the log is whole again from `begin` up to here
};

/// The commit log's reminder to itself: some send has waited too long for the copies.
struct expire_copies {};

// -- to the log source ----------------------------------------------------------------------------

/// Whose copies count.
struct require_copies {
  std::int64_t reign = 0;
  copy_rule rule = copy_rule::none;
  std::vector<std::int64_t> members; ///< all_copies: who is in sync, the master left out
  bool may_serve = true;           ///< false: this broker does not lead, and lets nobody follow it
  std::vector<replica_set> sets{}; ///< all_copies: a record needs the write quorum of each
  log_position epoch_start{};
  std::size_t known_replicas = 0; ///< all_copies: those that the controllers have recorded
};

/// The source to the duty keeper: these slaves have caught up, or are too far behind now.
struct copies_changed {
  std::vector<std::int64_t> in_sync;   ///< sorted
  std::vector<std::string> copy_ids{}; ///< of these, in the same order
};

/// Asked before a hand-over: answered when the member has the whole log, or the whole metadata.
/// Answer: `copy_complete`. Error: broker_not_exist, when the member does not copy.
struct await_copy {
  std::int64_t member = 0;
  /// The master still takes messages: what the log holds now is enough. It shows that the member
  /// can copy.
  bool is_rehearsal = false;
};

struct copy_complete {};

/// Answer: `copies_status`.
struct get_copies {};

struct copies_status {
  std::vector<copy_status> copies; ///< sorted by id
};

// -- to the log follower --------------------------------------------------------------------------

enum class follow_mode : std::uint8_t {
  follow,   ///< the other one is the master: what it does not have is cut off here
  catch_up, ///< a master that returns: takes what the other one has behind its own end, and keeps
            ///< all
};

/// Copy the log and the metadata of the member at this address, until another letter comes.
struct follow_member {
  std::string address;
  std::int64_t reign = 0;
  follow_mode mode = follow_mode::follow;
  bool may_discard = false;        ///< the operator has decided against this replica's messages
  std::int64_t doubtful_epoch = 0; ///< as in `registered_reign`
};

struct stop_following {};

enum class follow_state : std::uint8_t {
  following, ///< pieces come in
  caught_up, ///< `catch_up` has nothing more to take
  lost,      ///< the other one is gone or silent; the follower keeps trying
  refused,   ///< the other one, or its log, does not fit: an operator must look at it
};

/// The follower to the duty keeper, whenever the state changes.
struct follow_news {
  follow_state state = follow_state::lost;
  std::string address;
  bool was_closed = false; ///< lost: its process ended, or the connection was closed
  std::string problem;     ///< a sentence; empty: none
  std::int64_t behind_bytes = -1;
  bool is_waited_for = false; ///< following: the master confirms nothing that this replica lacks
  bool is_own_fault = false;  ///< lost: the master responds, but this replica cannot store
  /// Of a learner: when the master has last said that it has confirmed no more.
  std::chrono::steady_clock::time_point complete_at{};
  bool is_overtaken = false; ///< of a learner: retention has left a gap, and it copies afresh
  log_conflict conflict = log_conflict::none;
};

/// Answer: `follow_news`, as it stands.
struct get_follow_state {};

// -- to the front door ----------------------------------------------------------------------------

/// The duty keeper says what the broker does from now on. Answer: `duty_changed`, when it does:
/// groups that are no longer led here have ended, and the metadata store has their last word.
struct change_duty {
  broker_duty duty = broker_duty::joining;
  std::int64_t reign = 0; ///< under which the broker registers as a master
  std::string master;     ///< the address of the master that a slave follows
  /// For a master or an acting slave: an earlier master may have confirmed records that it lacks.
  bool may_lack_confirmed = false;
  bool is_forced = false; ///< as in `register_broker`
};

struct duty_changed {};

/// The follower has new metadata of the master: topics and groups are as it says, here and on the
/// disk. Answer: `metadata_taken`. Error: io_error.
struct take_metadata {
  metadata_copy copy;
};

struct metadata_taken {};

// -- to the duty keeper ---------------------------------------------------------------------------

/// The front door, after each registration: where the master of this name is by what the name
/// server knows; empty: nowhere.
struct master_told {
  std::string address;
};

/// Answer: `replication_status`.
struct get_replication_status {};

/// The keeper's reminder to itself.
struct keep_duty {};

// -- to the metadata store ------------------------------------------------------------------------

/// A consumer group: these members have its queues now. Kept in memory, for the next leader of the
/// group.
struct save_owners {
  group_name group;
  std::vector<queue_owner> owners;   ///< the whole list, sorted by queue
  std::vector<queue_reset> resets{}; ///< likewise

  bool empty() const { return owners.empty() && resets.empty(); }
  bool operator==(const save_owners&) const = default;
};

/// Likewise: this is open in the queues whose messages are popped. Written with the offsets.
struct save_popped {
  group_name group;
  std::vector<pop_progress> popped; ///< the whole list, sorted by queue
};

/// Answer: `all_progress`.
struct get_all_progress {};

struct all_progress {
  std::vector<group_progress> groups; ///< sorted by name
};

/// What another member's groups have done meanwhile. Also said to a group that lives. Answer of the
/// store: `metadata_saved`.
struct merge_progress {
  std::vector<group_progress> groups;
  /// Its owners and pops count, too. Of each queue the higher offset and the pops that are ahead
  /// count in any case, because the other replica may have begun with stale ones.
  bool is_newer = false;
};

/// Addresses of other members of this broker's name by their ids, to ask them at the next start.
/// Those that are known already stay. Answer: `metadata_saved`, on disk.
struct save_members {
  std::map<std::int64_t, std::string> members;
};

/// What the log may have lost with its disk or in a power cut is back, or nobody has it.
struct log_completed {};

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::lead_log)
CAFMQ_LOCAL_MESSAGE(cafmq::begin_copy)
CAFMQ_LOCAL_MESSAGE(cafmq::append_copy)
CAFMQ_LOCAL_MESSAGE(cafmq::copy_appended)
CAFMQ_LOCAL_MESSAGE(cafmq::copies_advanced)
CAFMQ_LOCAL_MESSAGE(cafmq::watch_log)
CAFMQ_LOCAL_MESSAGE(cafmq::log_grown)
CAFMQ_LOCAL_MESSAGE(cafmq::get_log_extent)
CAFMQ_LOCAL_MESSAGE(cafmq::heal_log)
CAFMQ_LOCAL_MESSAGE(cafmq::log_healed)
CAFMQ_LOCAL_MESSAGE(cafmq::expire_copies)
CAFMQ_LOCAL_MESSAGE(cafmq::require_copies)
CAFMQ_LOCAL_MESSAGE(cafmq::copies_changed)
CAFMQ_LOCAL_MESSAGE(cafmq::await_copy)
CAFMQ_LOCAL_MESSAGE(cafmq::copy_complete)
CAFMQ_LOCAL_MESSAGE(cafmq::get_copies)
CAFMQ_LOCAL_MESSAGE(cafmq::copies_status)
CAFMQ_LOCAL_MESSAGE(cafmq::follow_member)
CAFMQ_LOCAL_MESSAGE(cafmq::stop_following)
CAFMQ_LOCAL_MESSAGE(cafmq::follow_news)
CAFMQ_LOCAL_MESSAGE(cafmq::get_follow_state)
CAFMQ_LOCAL_MESSAGE(cafmq::change_duty)
CAFMQ_LOCAL_MESSAGE(cafmq::duty_changed)
CAFMQ_LOCAL_MESSAGE(cafmq::take_metadata)
CAFMQ_LOCAL_MESSAGE(cafmq::metadata_taken)
CAFMQ_LOCAL_MESSAGE(cafmq::master_told)
CAFMQ_LOCAL_MESSAGE(cafmq::get_replication_status)
CAFMQ_LOCAL_MESSAGE(cafmq::keep_duty)
CAFMQ_LOCAL_MESSAGE(cafmq::save_owners)
CAFMQ_LOCAL_MESSAGE(cafmq::save_popped)
CAFMQ_LOCAL_MESSAGE(cafmq::get_all_progress)
CAFMQ_LOCAL_MESSAGE(cafmq::all_progress)
CAFMQ_LOCAL_MESSAGE(cafmq::merge_progress)
CAFMQ_LOCAL_MESSAGE(cafmq::save_members)
CAFMQ_LOCAL_MESSAGE(cafmq::log_completed)
