#pragma once

#include "messages/admin.hpp"
#include "messages/consuming.hpp"
#include "messages/copying.hpp"
#include "messages/handles/typed_handle.hpp"
#include "messages/popping.hpp"
#include "messages/producing.hpp"
#include "messages/storing.hpp"

namespace cafmq {

/// One queue of a broker: order, waiting pulls.
using message_queue_handle =
  typed_handle<send_receipt(send_batch), void(send_oneway), pulled_messages(pull_messages),
               queue_bounds(get_queue_bounds), found_offset(search_offset), void(queue_advanced)>;

/// The only writer of a broker's store. Detached, or on the test scheduler in simulations.
using commit_log_handle =
  typed_handle<send_receipt(send_batch), void(send_oneway), void(watch_queue),
               store_status(get_store_status), queues_removed(remove_queues), log_synced(sync_log),
               log_extent(lead_log), log_extent(begin_copy), copy_appended(append_copy),
               void(copies_advanced), void(watch_log), log_extent(get_log_extent),
               log_healed(heal_log)>;

/// Syncs files on a thread of its own, so that appends go on meanwhile.
using flusher_handle = typed_handle<files_synced(sync_files)>;

/// Reads what may have to come from a disk, on a thread of its own.
using cold_reader_handle =
  typed_handle<pulled_messages(pull_messages), queue_bounds(get_queue_bounds),
               found_offset(search_offset), found_messages(view_message),
               found_messages(query_messages), store_times(get_store_times),
               followed_log(follow_log), log_piece(copy_log), log_piece(get_records)>;

/// The writer of config/*.json. Detached, or on the test scheduler in simulations.
using metadata_store_handle =
  typed_handle<metadata_saved(save_topics), void(save_offsets), void(forget_offsets),
               group_progress(load_offsets), metadata_saved(save_group), metadata_saved(set_group),
               metadata_saved(drop_group), metadata_saved(flush_metadata),
               metadata_copy(copy_metadata), metadata_taken(take_metadata),
               copy_complete(await_copy), void(save_owners), void(save_popped),
               all_progress(get_all_progress), metadata_saved(merge_progress),
               metadata_saved(save_members), void(log_completed)>;

} // namespace cafmq
