#pragma once

#include "messages/handles/typed_handle.hpp"

namespace cafmq {

// clang-format off
/// Owns a broker's topics, groups, their progress and its settings. Detached, or on the test
/// scheduler in simulations.
using metadata_store_handle = typed_handle<
  struct metadata_saved(struct save_topics), metadata_saved(struct save_topic_changes),
  metadata_saved(struct save_group), metadata_saved(struct set_group),
  metadata_saved(struct drop_group), metadata_saved(struct save_shared_settings),
  metadata_saved(struct flush_metadata), struct send_receipt(struct confirm_metadata),
  void(struct save_offsets), void(struct forget_offsets),
  struct group_progress(struct load_offsets), void(struct save_owners), void(struct save_popped),
  struct all_progress(struct get_all_progress), all_progress(struct get_topic_progress),
  metadata_saved(struct merge_progress), struct offsets_committed(struct save_light_offsets),
  struct committed_offsets(struct look_up_offsets),
  struct retention_facts(struct get_consumer_positions), void(struct retention_applied),
  void(struct save_broadcast_member), struct broadcast_members(struct load_broadcast_members),
  struct broadcast_member_list(struct list_broadcast_members),
  struct broadcast_start_checked(struct check_broadcast_start), void(struct add_broadcast_queues),
  void(struct save_checked_reader), void(struct expect_lossy_cut),
  struct metadata_role_changed(struct change_metadata_role),
  struct metadata_taken(struct follow_metadata_log), void(struct metadata_log_changed),
  struct log_description(struct describe_log), struct metadata_copy(struct copy_metadata),
  metadata_taken(struct take_metadata), struct copy_complete(struct await_copy),
  void(struct append_epoch_record), metadata_saved(struct save_members),
  metadata_saved(struct save_site_role), void(struct log_completed)>;
// clang-format on

} // namespace cafmq
