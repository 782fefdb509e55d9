#pragma once

#include "messages/admin.hpp"
#include "messages/groups.hpp"
#include "messages/handles/typed_handle.hpp"
#include "messages/popping.hpp"
#include "messages/producing.hpp"
#include "messages/transactions.hpp"

namespace cafmq {

/// A consumer group on a broker: members, their queues, offsets, locks.
using consumer_group_handle = typed_handle<
  group_joined(join_consumer_group), group_left(leave_consumer_group), void(release_queues),
  offsets_committed(commit_offsets), committed_offsets(fetch_offsets), locked_queues(lock_queues),
  void(unlock_queues), void(topic_queues_changed), void(forget_topic), void(merge_progress),
  offsets_committed(reset_offsets), group_description(describe_group),
  group_summary(get_group_summary), popped_messages(pop_messages), popped_settled(settle_popped)>;

/// The broker, as its consumer groups address it: whoever sends `watch_topics` hears of the queues.
using group_host_handle =
  typed_handle<void(watch_topics), pulled_messages(pull_messages), send_receipt(return_messages)>;

/// A member of a consumer group, as its group addresses it.
using group_member_handle =
  typed_handle<void(queue_assignment), void(member_replaced), void(commit_wanted)>;

/// A member of a producer group, as its group addresses it.
using producer_member_handle =
  typed_handle<void(member_replaced), void(check_transactions), void(take_reply)>;

/// A producer group on a broker: who lives.
using producer_group_handle =
  typed_handle<group_joined(join_producer_group), group_left(leave_producer_group),
               group_summary(get_group_summary), transactions_checked(check_transactions),
               void(take_reply)>;

} // namespace cafmq
