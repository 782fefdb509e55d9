#pragma once

#include <functional>

#include "messages/groups.hpp"
#include "messages/message_carrier.hpp"

// Which producer is asked about a transaction. These messages stay in the broker's process.

namespace cafmq {

/// Whether a producer may decide the transactions of a topic now. Any thread may call it.
using topic_permission = std::function<bool(const topic_name&)>;

/// The join of a remoting producer with a user. Any user may name any group, so the group asks it
/// only about topics that it may publish to. Answer: `group_joined`.
struct join_as_user : join_producer_group {
  topic_permission may_decide;
};

/// Whether a member can be asked about a topic's transactions. Answer: `transactions_checked`.
struct find_producer {
  group_name group;
  topic_name topic;
};

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::join_as_user)
CAFMQ_LOCAL_MESSAGE(cafmq::find_producer)
