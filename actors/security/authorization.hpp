#pragma once

#include <caf/error.hpp>
#include <string_view>
#include <vector>

#include "actors/security/principal.hpp"
#include "messages/group_target.hpp"
#include "messages/requests/all_requests.hpp"

namespace cafmq {
struct send_batch;
struct join_producer_group;
struct leave_producer_group;
struct pull_messages;
struct sync_lite_topics;
struct reclaim_popped;
struct lock_queues;
struct unlock_queues;
struct release_queues;
struct fetch_offsets;
struct commit_offsets;
struct get_queue_bounds;
struct search_offset;
} // namespace cafmq

// Authorization sees the decoded operation, never a protocol's request: what is checked is what
// the broker executes. Most operations are messages of the broker; the others are declared here.

namespace cafmq::gateway {

/// To be shown an open transaction of this topic, or to commit it or roll it back.
struct decide_transaction {
  topic_name topic;
};

/// To be shown a message of this topic that was named by its log position.
struct read_message {
  topic_name topic;
};

/// A consumer lets the broker choose its queues.
struct query_assignment {
  group_name group;
  topic_name topic;
};

/// Resets the offsets of a group in one topic.
struct reset_group {
  group_name group;
  topic_name topic;
  group_target target;
};

/// Reads the broker's settings, or metadata across its topics and groups; no messages.
struct inspect_broker {};

/// Changes the broker as a whole, or reaches its other clients.
struct administer_broker {};

/// An operation needs all of these. Empty: any authenticated user may.
using access_needs = std::vector<access_need>;

// The requests that the table lets users send.
#define CAFMQ_IF_SENT_BY_users(...) __VA_ARGS__
#define CAFMQ_IF_SENT_BY_anyone(...)
#define CAFMQ_NEEDS(name, reply, to, how, from, permission)                                        \
  CAFMQ_IF_SENT_BY_##from(access_needs needs_of(const name&);)
CAFMQ_REQUESTS(CAFMQ_NEEDS)
#undef CAFMQ_NEEDS

// Producing.
access_needs needs_of(const send_batch&);
access_needs needs_of(const decide_transaction&);
/// Producer groups are not resources in RocketMQ.
access_needs needs_of(const join_producer_group&);
access_needs needs_of(const leave_producer_group&);

// Consuming.
access_needs needs_of(const pull_messages&);
access_needs needs_of(const sync_lite_topics&);
access_needs needs_of(const reclaim_popped&);
access_needs needs_of(const query_assignment&);
access_needs needs_of(const lock_queues&);
access_needs needs_of(const unlock_queues&);
access_needs needs_of(const release_queues&);
access_needs needs_of(const fetch_offsets&);
access_needs needs_of(const commit_offsets&);

// Looking up.
access_needs needs_of(const read_message&);
access_needs needs_of(const get_queue_bounds&);
access_needs needs_of(const search_offset&);
access_needs needs_of(const inspect_broker&);

// Administering.
access_needs needs_of(const reset_group&);
access_needs needs_of(const administer_broker&);

/// Error: no_permission.
caf::error check_needs(const principal& who, std::string_view cluster, access_needs needs);
caf::error undeclared_operation();

/// May `who` do this at a broker of `cluster`? An operation without `needs_of` is refused, even
/// where the broker has no users, so the omission shows in the first test. Error: no_permission.
template <class Operation>
caf::error authorize(const principal& who, std::string_view cluster, const Operation& operation) {
  if constexpr (requires { needs_of(operation); })
    return who.is_unrestricted() ? caf::error{} : check_needs(who, cluster, needs_of(operation));
  else
    return undeclared_operation();
}

} // namespace cafmq::gateway
