#pragma once

#include "messages/controlling.hpp"
#include "messages/copying.hpp"
#include "messages/handles/typed_handle.hpp"
#include "messages/storing.hpp"

namespace cafmq {

/// Lets the slaves of a broker copy its log, and knows how far each is.
using log_source_handle =
  typed_handle<followed_log(follow_log), log_piece(copy_log), log_piece(get_records),
               void(log_grown), void(require_copies), copy_complete(await_copy),
               copies_status(get_copies)>;

/// Copies the log and the metadata of another member.
using log_follower_handle =
  typed_handle<void(follow_member), void(stop_following), follow_news(get_follow_state)>;

/// Decides what a broker is now: its name's master, a slave, or one that stands in for its master.
using duty_keeper_handle =
  typed_handle<acting_ended(end_acting), groups_returned(return_groups), void(master_told),
               void(follow_news), void(copies_changed), void(reign_changed), void(hand_over),
               replication_status(get_replication_status)>;

/// The broker, as its duty keeper and its log follower address it.
using duty_host_handle =
  typed_handle<duty_changed(change_duty), metadata_taken(take_metadata), void(merge_progress)>;

} // namespace cafmq
