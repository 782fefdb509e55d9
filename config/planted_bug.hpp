#pragma once

#include <cstdint>

namespace cafmq {

/// Bugs that a build can have on purpose (CMake: -DCAFMQ_PLANTED_BUG=name), so that `cafmq scenario
/// explore` can show that it finds them: docs/internals/exploring.md. Each changes one place.
enum class bug : std::uint8_t {
  none,
  acknowledge_before_sync, ///< SYNC_FLUSH answers like ASYNC_FLUSH
  commit_past_unfinished,  ///< a commit forgets messages that failed and wait for their next try
  give_away_live_lock,     ///< who is slow to give back a locked queue loses it, though it lives
  trust_torn_tail,         ///< a start keeps a record whose end was never written
  forget_to_clamp_offsets, ///< offsets stay where they were when the log has lost its end
  publish_before_append,   ///< readers see messages that the disk does not have yet
  keep_diverged_end,       ///< a slave keeps messages that its new master does not have
  acknowledge_before_copy, ///< SYNC_MASTER answers like ASYNC_MASTER
  skip_reign_check,        ///< a master acknowledges after its lease has ended
  expire_what_is_owed,     ///< retention deletes pending messages with their segment
  elect_the_first_replica, ///< a restored or empty replica wins, and the others truncate their logs
  deduplicate_by_id,       ///< a write counts as a repetition if only its unique key is the same
  confirm_unreplicated,    ///< a retry is confirmed although it is on too few replicas
  trust_carried_offsets,   ///< a consumer goes on past retries that the new master lacks
  skip_logged_metadata,    ///< a slave does not apply the metadata in its log
  overtake_failed_message, ///< a message that waits for its retry does not block its message group
  finish_unreceived,       ///< a repeated gRPC receive acknowledges what its lost response held
  skip_renewal,            ///< the proxy does not renew the messages of a gRPC push consumer
  elect_the_shorter_log,   ///< an election among a quorum prefers the replica with fewer records
  keep_faulty_master,      ///< a master that cannot do its job is never replaced
  keep_closed_lane,        ///< the handover of a closed lane never begins
  refuse_stored_send,      ///< a producer reports a send as refused although its outcome is unknown
  store_repeated_send,     ///< a broker stores a repeated send again
  skip_offset,             ///< a queue reports an offset at which it has no message
  reorder_sends,           ///< a producer changes the order of the messages in a batch
  pass_failed_orderly,     ///< an orderly consumer goes on before the retry of a failed message
  keep_deleted_route,      ///< a name server keeps a topic that its broker no longer has
  deliver_timer_early,     ///< delayed messages are delivered before their time
  commit_rolled_back,      ///< a rollback counts as a commit
  ask_any_producer,        ///< the producers of a topic get each other's transaction checks
  ignore_filter,           ///< a read ignores the SQL filter of its group
  ignore_reset,            ///< a reset is confirmed, and the group stays where it is
  drop_reply,              ///< a broker does not pass a reply on
  skip_first_layout, ///< a topic of the default type gets no layout with its first message group
  keep_named_queue,  ///< a message group is stored in the queue that a remoting producer has named
  pass_lite_barrier, ///< a lite topic does not wait for its messages from before a barrier
  spread_keys,       ///< a producer ignores the sharding key when it chooses a queue
  forget_offsets,    ///< a group's actor starts without its stored offsets
  confirm_unapplied_ack,    ///< the proxy confirms an acknowledgement that has reached no broker
  share_lane_messages,      ///< a parent also gets the messages of its lanes
  ignore_lane_share,        ///< a lane gets half of its percentage
  ignore_pause,             ///< a paused group gets messages
  ignore_rate_limit,        ///< a group gets messages faster than its limit
  ignore_priority,          ///< a pop takes the queues of a priority topic in the wrong order
  skip_reclaim,             ///< a message that was lost with a proxy waits for its invisible time
  expire_tier_early,        ///< the tier keeps messages only as long as the local disk
  compact_newest,           ///< compaction drops the newest message of a key
  drop_truncated,           ///< a replica keeps no copy of the records that it truncates
  drain_static_topic,       ///< the drain of a broker with a static topic is accepted
  keep_tier_garbage,        ///< objects that no catalog lists stay in the bucket
  commit_beyond_end,        ///< a group keeps an offset that lies behind the end of its queue
  take_over_incomplete,     ///< in a planned move, a learner takes over before it has the whole log
  keep_overruled_site,      ///< a site stays active although the other one was forced to take over
  delete_unconfirmed,       ///< a topic's messages go before the deletion is confirmed, for good
  expire_unconfirmed,       ///< retention follows changes that a failover can still undo
  ignore_recall,            ///< a recall is confirmed, and its timer is delivered
  confirm_unsynced_copy,    ///< a slave confirms records that it has not synced
  count_unsynced_master,    ///< a master counts itself in the quorum before it has synced
  elect_older_copy,         ///< an election ignores how far the log is known to be acknowledged
  take_corruption_for_edit, ///< a metadata file that fails its checksum overrules the log
  expire_unread,            ///< unread messages expire although no retention is set
  pop_fifo_topic_unordered, ///< a FIFO topic is popped in order only with the group's flag
  split_message_group,      ///< an ordered lane gets what a filter selects of a message group
  broadcast_past_barrier,   ///< a broadcasting member does not wait at a change of queues
  grant_on_acting_slave,    ///< an acting slave grants locks although its master may run
  count_unseen_delivery,    ///< a delivery is an attempt although no listener may have seen it
  answer_refused_return,    ///< a client that ignores the response's code hears of a refused retry
  show_last_retry,       ///< a Java pop consumer sees the retry count at which it drops a message
  repeat_popped,         ///< a pull gets the messages that its group has finished by pop
  pass_selected_message, ///< a member reads past a message that only another member selects
  leave_polls_open,      ///< a proxy that stops does not respond to its open pulls and pops
  start_group_on_one_broker, ///< a broker does not learn of groups that have joined only others
  store_sdk_retry,           ///< the retry of a gRPC SDK is stored again
  forget_keys_at_start,      ///< a start does not read the deduplication keys from the log
  ignore_referrals,          ///< a key is not looked for at the brokers that its home names
  skip_former_homes,         ///< after a change of brokers, a key is not looked for at the others
  keep_expired_key,          ///< a deduplication key counts after its window
  keep_recalled_key,         ///< a recalled timer keeps its deduplication key
};

/// False for every bug in a product. The test program `cafmq_planted` links another definition, so
/// that all bugs can be tried without another build.
bool planted(bug which);

} // namespace cafmq
