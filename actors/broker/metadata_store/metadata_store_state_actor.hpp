#pragma once

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "actors/broker/metadata_store/metadata_store_actor.hpp"
#include "actors/broker/protocol/local_broker_handle.hpp"
#include "actors/broker/protocol/metadata_messages.hpp"
#include "actors/broker/protocol/retention_messages.hpp"
#include "actors/broker/shared/broadcast_members.hpp"
#include "messages/message_carrier.hpp"
#include "messages/operations.hpp"
#include "messages/send_receipt.hpp"

namespace cafmq::metadata_store {

// Reminders to itself.
struct write_offsets {}; ///< the flush interval is over
struct write_groups {};  ///< behind all new groups that wait in the mailbox now
/// Progress has gathered.
struct append_changes {
  bool is_early = false; ///< beside the scheduled one, behind the changes in the mailbox
};

} // namespace cafmq::metadata_store

CAFMQ_LOCAL_MESSAGE(cafmq::metadata_store::write_offsets)
CAFMQ_LOCAL_MESSAGE(cafmq::metadata_store::write_groups)
CAFMQ_LOCAL_MESSAGE(cafmq::metadata_store::append_changes)

namespace cafmq::metadata_store {

using inbox = extended_handle<metadata_store_handle, void(write_offsets), void(write_groups),
                              void(append_changes)>;
using saved_promise = caf::typed_response_promise<metadata_saved>;
/// What happens when offsets are on the disk, or could not be written.
using flush_waiter = std::function<void(const caf::error&)>;

/// The inside of the metadata store. metadata_store_actor.cpp takes the changes,
/// metadata_log_actor.cpp appends them or follows the log, and checkpoint_writer_actor.cpp writes
/// the files.
struct metadata_store_state {
  static inline const char* name = "metadata_store";

  metadata_store_parts parts;
  /// Of all light groups; counted again at most once in a flush interval.
  std::optional<std::size_t> light_offsets;
  std::deque<check_broadcast_start> broadcast_starts; ///< in new topics
  wall_time_ms started_at = 0;
  std::shared_ptr<const topic_policies> policies; ///< as retention got them last

  metadata_role role = metadata_role::following;
  local_broker_handle listener; ///< the broker; null until it has named the role
  bool is_appending = false;    ///< no other message is handled meanwhile
  std::deque<std::function<void()>> next_appends;
  bool expects_lossy_cut = false;
  bool is_append_scheduled = false;
  bool has_early_append = false;
  bool is_handing_over = false; ///< progress waits, because the successor has the whole log
  caf::actor_clock::time_point next_append{};
  bool has_unsynced = false; ///< records
  /// Followers that came before this replica knew that it leads.
  std::vector<caf::typed_response_promise<log_description>> early_followers;

  bool is_flushing = false;                ///< files wait for the log
  std::vector<flush_waiter> flush_waiters; ///< for the flush under way
  std::vector<flush_waiter> next_waiters;  ///< for the one after it: they may have more to write
  std::uint64_t direct_writes = 0;         ///< calls of `write_file`
  std::set<group_name> new_groups;         ///< not stored yet
  std::vector<saved_promise> group_waiters;
  std::optional<caf::error> ending; ///< why this actor ends, once it is asked to
};

using pointer = inbox::stateful_pointer<metadata_store_state>;

inline void answer(saved_promise promise, const caf::error& problem) {
  if (problem)
    promise.deliver(problem);
  else
    promise.deliver(metadata_saved{});
}

// -- metadata_log_actor.cpp -----------------------------------------------------------------------

/// Applies a change that nobody waits for, and appends it soon.
void change(pointer self, metadata_entry entry);
void mark_epoch(pointer self);
void save_reader(pointer self, const checked_reader& reader);
/// Stores a change of topics or groups, and applies it only then. Error: io_error.
void define(pointer self, const metadata_entry& entry, const flush_waiter& then);
/// The progress of groups was changed without an entry.
void note_unlogged(pointer self);
/// Appends what is due. `then` follows also if the log has refused it.
void append_due(pointer self, const std::function<void()>& then);
/// The log may have begun a new epoch since: offsets that counted lost messages are set back.
void keep_epoch(pointer self);
/// Tells the broker the whole tables.
void announce_tables(pointer self);
/// A slave applies the new records of its log.
void catch_up(pointer self);
/// The same, before the tables are changed here.
void apply_rest(pointer self);
metadata_role_changed take_role(pointer self, metadata_role role);
caf::result<log_description> describe(pointer self, const describe_log& request);
void refuse_early_followers(pointer self);
caf::result<send_receipt> confirm(pointer self, std::chrono::milliseconds patience);

// -- broadcast_starts_actor.cpp -------------------------------------------------------------------

broadcast_member_list all_broadcasters(pointer self);
/// Call it before the changes are applied.
void note_added_queues(pointer self, const topic_changes& changes);
void note_added_queues(pointer self, const add_broadcast_queues& request);
broadcast_start_checked check_start(pointer self, const check_broadcast_start& request);

// -- metadata_copy_actor.cpp ----------------------------------------------------------------------

metadata_copy copy_tables(pointer self);
caf::result<metadata_taken> take_tables(pointer self, const metadata_copy& copy);

// -- checkpoint_writer_actor.cpp ------------------------------------------------------------------

/// Brings everything that is known now to the disk, in the log or in the files.
void flush(pointer self);
void after_flush(pointer self, flush_waiter then);
caf::result<metadata_saved> flush_all(pointer self);
/// Writes one file at once, as the state at the log's present end. Error: io_error.
caf::expected<void> write_file(pointer self, checkpoint_files::file which, const std::string& text);

} // namespace cafmq::metadata_store
