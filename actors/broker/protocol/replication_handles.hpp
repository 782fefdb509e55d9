#pragma once

#include "messages/handles/typed_handle.hpp"

namespace cafmq {

// clang-format off
/// Lets the slaves of a broker copy its log, and knows how far each is.
using log_source_handle = typed_handle<
  struct followed_log(struct follow_log), struct log_piece(struct copy_log),
  log_piece(struct get_records), void(struct log_grown), void(struct require_copies),
  struct copy_complete(struct await_copy), copy_complete(struct await_replica_set),
  struct copies_status(struct get_copies)>;

/// Copies the log and the metadata of another member.
using log_follower_handle = typed_handle<
  void(struct follow_member), void(struct stop_following),
  struct follow_news(struct get_follow_state)>;

/// Decides what a broker is now: its name's master, a slave, or one that stands in for its master.
using duty_keeper_handle = typed_handle<
  struct acting_ended(struct end_acting), struct groups_returned(struct return_groups),
  void(struct master_told), void(follow_news), void(struct copies_changed), void(struct hand_over),
  struct replication_status(struct get_replication_status)>;
// clang-format on

} // namespace cafmq
