#pragma once

#include <memory>
#include <string>
#include <vector>

#include "messages/group_settings.hpp"
#include "messages/ids.hpp"
#include "messages/local_send.hpp"
#include "messages/message.hpp"
#include "messages/message_carrier.hpp"
#include "messages/queue_position.hpp"
#include "messages/topic.hpp"

namespace cafmq {

// What is said inside one broker, between its front door, its queues and groups, and the two actors
// that own files: the commit log and the metadata store. None of it leaves the process.

/// Sent once by a queue actor to the commit log: the sender wants `queue_advanced` for this queue
/// from now on, and the first at once, since a batch may have gone by unseen; a later sender
/// replaces the earlier one.
struct watch_queue {
  local_queue queue;
};

/// The commit log tells a queue actor that messages below `max` may be read now: they are indexed
/// and, under SYNC_FLUSH, synced.
struct queue_advanced {
  queue_offset max;
};

/// Asked of the commit log by the broker. Answer: `store_status`.
struct get_store_status {};

/// To the commit log: everything that was stored until now is to reach the disk, before something
/// else does that counts on it. Answer: `log_synced`. Error: service_not_available.
struct sync_log {
  log_position until{INT64_MAX}; ///< it need not wait for later records
  bool only_if_required = false; ///< by flushDiskType; else what is written counts
};

struct log_synced {
  log_position end{}; ///< all before it is on disk
};

/// The broker deletes a topic: its queue files go, its records stay in the log until retention.
/// Answer: `queues_removed`.
struct remove_queues {
  topic_name topic;
};

struct queues_removed {};

/// The broker to the metadata store: write config/topics.json now. Answer: `metadata_saved`, on
/// disk. Error: io_error.
struct save_topics {
  data_version version;
  std::vector<topic_config> topics; ///< the whole table
};

struct metadata_saved {};

/// A consumer group to the metadata store: these offsets changed; they are merged and written with
/// the next file.
struct save_offsets {
  group_name group;
  std::vector<queue_position> positions;
};

/// To the metadata store, after a topic was deleted: offsets in it are void. The broker says so for
/// all groups; a group says it again for itself, since the topic was gone before the group knew and
/// its last `save_offsets` may have come in between.
struct forget_offsets {
  topic_name topic; ///< empty: all progress of the group
  group_name group; ///< empty: all
};

/// The broker to the metadata store, before it makes or remakes a group's actor. Answer:
/// `group_progress`, with everything that was saved before.
struct load_offsets {
  group_name group;
};

/// The broker to the metadata store: write config/subscriptionGroup.json now, this group is new.
/// Answer: `metadata_saved`. Error: io_error.
struct save_group {
  group_name group;
};

/// Likewise, with these settings, also of a group that is known.
struct set_group {
  group_name group;
  group_settings settings;
};

/// The broker to the metadata store: the group and its offsets are deleted. Answer:
/// `metadata_saved`, on disk. Error: io_error.
struct drop_group {
  group_name group;
  bool keeps_offsets = false;
};

/// A consumer group to the cold reader: when were these messages stored? Answer: `store_times`, in
/// the same order; 0 where there is no message.
struct get_store_times {
  std::vector<queue_position> messages;
};

struct store_times {
  std::vector<wall_time_ms> times;
};

/// Write everything that is pending now. Answer: `metadata_saved`.
struct flush_metadata {};

/// The broker to a consumer group: all queues of a subscribed topic in the whole cluster, and which
/// of them are here.
struct topic_queues_changed {
  topic_name topic;
  std::vector<message_queue> queues; ///< readable queues, sorted
};

/// The broker to a consumer group: this topic was deleted here. One of the same name that comes
/// later, or is there again already, is a new topic to the group.
struct forget_topic {
  topic_name topic;
};

/// A consumer group to its broker: tell me `topic_queues_changed` for these topics, now and
/// whenever it changes.
struct watch_topics {
  std::vector<topic_name> topics;
};

/// The front door to those that deliver delayed messages: the first one since they began is about
/// to wait on this level.
struct level_used {
  std::int32_t level = 0; ///< from 0 on, like its queue; `timer_level`: for a time of its own
};
inline constexpr std::int32_t timer_level = -1;

/// Likewise: how many messages wait for you? Answer: `delayed_count`. Until it is known how far the
/// former master was, all that have waited count.
struct get_delayed_count {
  bool is_detailed = false; ///< it reads the new records for `scheduled` and `retries`
};

struct delayed_count {
  std::int64_t messages = 0;
  std::int64_t scheduled = 0; ///< as in `broker_status`
  std::int64_t retries = 0;
};

/// To the front door, from the actor that delivers delayed messages: this one is due. Answer:
/// `send_receipt`. Errors: as for `send_batch`; the topic may have been deleted meanwhile.
struct deliver_due {
  local_send batch;
  /// These are timers that go to the target of a drain.
  bool moves = false;
};

struct flush_job;

/// The commit log to its flusher: sync these files. Answer: `files_synced`. Error: io_error, and
/// nobody knows what is on the disk.
struct sync_files {
  std::shared_ptr<const flush_job> job;
};

struct files_synced {
  bool is_log_only = false; ///< as in `flush_job`
};

/// The commit log's reminders to itself.
struct commit_burst {};

struct flush_store {};

struct clean_store {};

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::watch_queue)
CAFMQ_LOCAL_MESSAGE(cafmq::queue_advanced)
CAFMQ_LOCAL_MESSAGE(cafmq::get_store_status)
CAFMQ_LOCAL_MESSAGE(cafmq::sync_log)
CAFMQ_LOCAL_MESSAGE(cafmq::log_synced)
CAFMQ_LOCAL_MESSAGE(cafmq::remove_queues)
CAFMQ_LOCAL_MESSAGE(cafmq::queues_removed)
CAFMQ_LOCAL_MESSAGE(cafmq::save_topics)
CAFMQ_LOCAL_MESSAGE(cafmq::metadata_saved)
CAFMQ_LOCAL_MESSAGE(cafmq::save_offsets)
CAFMQ_LOCAL_MESSAGE(cafmq::forget_offsets)
CAFMQ_LOCAL_MESSAGE(cafmq::load_offsets)
CAFMQ_LOCAL_MESSAGE(cafmq::save_group)
CAFMQ_LOCAL_MESSAGE(cafmq::set_group)
CAFMQ_LOCAL_MESSAGE(cafmq::drop_group)
CAFMQ_LOCAL_MESSAGE(cafmq::get_store_times)
CAFMQ_LOCAL_MESSAGE(cafmq::store_times)
CAFMQ_LOCAL_MESSAGE(cafmq::flush_metadata)
CAFMQ_LOCAL_MESSAGE(cafmq::topic_queues_changed)
CAFMQ_LOCAL_MESSAGE(cafmq::forget_topic)
CAFMQ_LOCAL_MESSAGE(cafmq::watch_topics)
CAFMQ_LOCAL_MESSAGE(cafmq::level_used)
CAFMQ_LOCAL_MESSAGE(cafmq::get_delayed_count)
CAFMQ_LOCAL_MESSAGE(cafmq::delayed_count)
CAFMQ_LOCAL_MESSAGE(cafmq::deliver_due)
CAFMQ_LOCAL_MESSAGE(cafmq::sync_files)
CAFMQ_LOCAL_MESSAGE(cafmq::files_synced)
CAFMQ_LOCAL_MESSAGE(cafmq::commit_burst)
CAFMQ_LOCAL_MESSAGE(cafmq::flush_store)
CAFMQ_LOCAL_MESSAGE(cafmq::clean_store)
