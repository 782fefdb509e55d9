#pragma once

#include <memory>
#include <string>
#include <vector>

#include "messages/admin.hpp"
#include "messages/groups.hpp"
#include "messages/ids.hpp"
#include "messages/inspect.hpp"
#include "messages/message.hpp"
#include "messages/producing.hpp"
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
CAFMQ_INSPECT(watch_queue, queue)

/// The commit log tells a queue actor that messages below `max` may be read now: they are indexed
/// and, under SYNC_FLUSH, synced.
struct queue_advanced {
  queue_offset max;
};
CAFMQ_INSPECT(queue_advanced, max)

/// Asked of the commit log by the broker. Answer: `store_status`.
struct get_store_status {};
CAFMQ_INSPECT_EMPTY(get_store_status)

/// To the commit log: everything that was stored until now is to reach the disk, before something
/// else does that counts on it. Answer: `log_synced`. Error: service_not_available.
struct sync_log {};
CAFMQ_INSPECT_EMPTY(sync_log)

struct log_synced {};
CAFMQ_INSPECT_EMPTY(log_synced)

/// The broker deletes a topic: its queue files go, its records stay in the log until retention.
/// Answer: `queues_removed`.
struct remove_queues {
  topic_name topic;
};
CAFMQ_INSPECT(remove_queues, topic)

struct queues_removed {};
CAFMQ_INSPECT_EMPTY(queues_removed)

/// The broker to the metadata store: write config/topics.json now. Answer: `metadata_saved`, on
/// disk. Error: io_error.
struct save_topics {
  data_version version;
  std::vector<topic_config> topics; ///< the whole table
};
CAFMQ_INSPECT(save_topics, version, topics)

struct metadata_saved {};
CAFMQ_INSPECT_EMPTY(metadata_saved)

/// A consumer group to the metadata store: these offsets changed; they are merged and written with
/// the next file.
struct save_offsets {
  group_name group;
  std::vector<queue_position> positions;
};
CAFMQ_INSPECT(save_offsets, group, positions)

/// To the metadata store, after a topic was deleted: offsets in it are void. The broker says so for
/// all groups; a group says it again for itself, since the topic was gone before the group knew and
/// its last `save_offsets` may have come in between.
struct forget_offsets {
  topic_name topic; ///< empty: all progress of the group
  group_name group; ///< empty: all
};
CAFMQ_INSPECT(forget_offsets, topic, group)

/// The broker to the metadata store, before it makes or remakes a group's actor. Answer:
/// `group_progress`, with everything that was saved before.
struct load_offsets {
  group_name group;
};
CAFMQ_INSPECT(load_offsets, group)

/// The broker to the metadata store: write config/subscriptionGroup.json now, this group is new.
/// Answer: `metadata_saved`. Error: io_error.
struct save_group {
  group_name group;
};
CAFMQ_INSPECT(save_group, group)

/// Likewise, with these settings, also of a group that is known.
struct set_group {
  group_name group;
  group_settings settings;
};
CAFMQ_INSPECT(set_group, group, settings)

/// The broker to the metadata store: the group and its offsets are deleted. Answer:
/// `metadata_saved`, on disk. Error: io_error.
struct drop_group {
  group_name group;
  bool keeps_offsets = false;
};
CAFMQ_INSPECT(drop_group, group)

/// A consumer group to the cold reader: when were these messages stored? Answer: `store_times`, in
/// the same order; 0 where there is no message.
struct get_store_times {
  std::vector<queue_position> messages;
};
CAFMQ_INSPECT(get_store_times, messages)

struct store_times {
  std::vector<wall_time_ms> times;
};
CAFMQ_INSPECT(store_times, times)

/// Write everything that is pending now. Answer: `metadata_saved`.
struct flush_metadata {};
CAFMQ_INSPECT_EMPTY(flush_metadata)

/// The broker to a consumer group: all queues of a subscribed topic in the whole cluster, and which
/// of them are here.
struct topic_queues_changed {
  topic_name topic;
  std::vector<message_queue> queues; ///< readable queues, sorted
};
CAFMQ_INSPECT(topic_queues_changed, topic, queues)

/// The broker to a consumer group: this topic was deleted here. One of the same name that comes
/// later, or is there again already, is a new topic to the group.
struct forget_topic {
  topic_name topic;
};
CAFMQ_INSPECT(forget_topic, topic)

/// A consumer group to its broker: tell me `topic_queues_changed` for these topics, now and
/// whenever it changes.
struct watch_topics {
  std::vector<topic_name> topics;
};
CAFMQ_INSPECT(watch_topics, topics)

/// The front door to those that deliver delayed messages: the first one since they began is about
/// to wait on this level.
struct level_used {
  std::int32_t level = 0; ///< from 0 on, like its queue; `timer_level`: for a time of its own
};
inline constexpr std::int32_t timer_level = -1;
CAFMQ_INSPECT(level_used, level)

/// Likewise: how many messages wait for you? Answer: `delayed_count`. Until it is known how far the
/// former master was, all that have waited count.
struct get_delayed_count {};
CAFMQ_INSPECT_EMPTY(get_delayed_count)

struct delayed_count {
  std::int64_t messages = 0;
};
CAFMQ_INSPECT(delayed_count, messages)

/// To the front door, from the actor that delivers delayed messages: this one is due. Answer:
/// `send_receipt`. Errors: as for `send_batch`; the topic may have been deleted meanwhile.
struct deliver_due {
  send_batch batch;
  /// These are timers that go to the target of a drain. It stays in the process.
  bool moves = false;
};
CAFMQ_INSPECT(deliver_due, batch)

struct flush_job;

/// The commit log to its flusher: sync these files. Answer: `files_synced`. Error: io_error, and
/// nobody knows what is on the disk.
struct sync_files {
  std::shared_ptr<const flush_job> job; ///< stays in the process
};
CAFMQ_INSPECT_EMPTY(sync_files)

struct files_synced {};
CAFMQ_INSPECT_EMPTY(files_synced)

/// The commit log's reminders to itself.
struct commit_burst {};
CAFMQ_INSPECT_EMPTY(commit_burst)

struct flush_store {};
CAFMQ_INSPECT_EMPTY(flush_store)

struct clean_store {};
CAFMQ_INSPECT_EMPTY(clean_store)

} // namespace cafmq
