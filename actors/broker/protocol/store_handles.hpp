#pragma once

#include "messages/handles/typed_handle.hpp"

namespace cafmq {

// clang-format off
/// One queue of a broker, with its waiting pulls.
using message_queue_handle = typed_handle<
  struct pulled_messages(struct local_pull), struct queue_bounds(struct get_queue_bounds),
  struct found_offset(struct search_offset), void(struct queue_advanced),
  void(struct end_waiting_pulls)>;

/// The only writer of a broker's store. Detached, or on the test scheduler in simulations.
using commit_log_handle = typed_handle<
  struct send_receipt(struct local_send), void(struct local_oneway), void(struct watch_queue),
  struct store_status(struct get_store_status), struct queues_removed(struct remove_queues),
  struct log_synced(struct sync_log), struct log_extent(struct lead_log),
  log_extent(struct begin_copy), struct copy_appended(struct append_copy),
  copy_appended(struct append_retained), void(struct copies_advanced), void(struct watch_log),
  log_extent(struct get_log_extent), struct log_healed(struct heal_log),
  struct log_health(struct get_log_health), void(struct use_position_source),
  struct retention_done(struct run_retention), struct metadata_saved(struct append_metadata),
  send_receipt(struct confirm_log), metadata_saved(struct catalog_change)>;

/// Syncs files on a thread of its own, so that appends go on meanwhile.
using flusher_handle = typed_handle<
  struct files_synced(struct sync_files)>;

/// Reads what may have to come from a disk, on a thread of its own.
using cold_reader_handle = typed_handle<
  pulled_messages(local_pull), queue_bounds(get_queue_bounds), found_offset(search_offset),
  struct found_messages(struct view_message), found_messages(struct query_messages),
  struct store_times(struct get_store_times), struct followed_log(struct follow_log),
  struct log_piece(struct copy_log), log_piece(struct get_records), void(struct offer_restoring),
  struct damage_restored(struct restore_log_end), struct store_scanned(struct scan_store),
  struct scanned_selections(struct scan_selections), struct topic_stats(struct get_topic_stats)>;
// clang-format on

} // namespace cafmq
