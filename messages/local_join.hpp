#pragma once

#include "messages/groups.hpp"
#include "messages/message_carrier.hpp"

namespace cafmq {

/// A join with what the broker adds for the group's actor. Response: `group_joined`.
struct local_join : join_consumer_group {
  bool notifies_members = true; ///< as in `group_settings`
};

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::local_join)
