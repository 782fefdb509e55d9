#pragma once

#include "messages/handles/typed_handle.hpp"

namespace cafmq {

// clang-format off
/// A consumer group on a broker: members, their queues, offsets, locks.
using consumer_group_handle = typed_handle<
  struct group_joined(struct local_join), struct group_left(struct leave_consumer_group),
  void(struct release_queues), struct offsets_committed(struct commit_offsets),
  struct committed_offsets(struct fetch_offsets), struct locked_queues(struct lock_queues),
  void(struct unlock_queues), void(struct topic_queues_changed), void(struct forget_topic),
  void(struct merge_progress), offsets_committed(struct reset_offsets),
  offsets_committed(struct remove_group_topic), struct group_description(struct describe_group),
  struct group_summary(struct get_group_summary), struct group_publication(struct publish_group),
  struct popped_messages(struct local_pop), struct popped_settled(struct local_settlement),
  popped_settled(struct reclaim_popped), struct lite_topics_synced(struct local_lite_sync),
  struct popped_lite(struct local_lite_pop), struct unfinished_messages(struct get_unfinished),
  void(struct prepare_lane), void(struct read_policy_changed),
  struct pull_selection(struct select_for_pull), void(struct pull_stopped),
  void(struct inherit_subscriptions), void(struct expire_subscriptions),
  struct host_members(struct get_host_members),
  struct message_progress(struct get_message_progress), struct due_work(struct catch_up_clock)>;

/// A producer group on a broker: who lives.
using producer_group_handle = typed_handle<
  group_joined(struct join_producer_group), group_joined(struct join_as_user),
  group_left(struct leave_producer_group), group_summary(get_group_summary),
  struct transactions_checked(struct check_transactions),
  transactions_checked(struct find_producer), void(struct take_reply),
  void(struct report_when_empty)>;

/// Ends the transactions of a broker, and asks producers how they ended.
using transaction_desk_handle = typed_handle<
  struct transactions_ended(struct local_decisions),
  struct open_transactions(struct list_transactions),
  struct delayed_count(struct get_delayed_count), void(struct level_used),
  due_work(catch_up_clock)>;
// clang-format on

} // namespace cafmq
