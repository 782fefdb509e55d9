#pragma once

#include "messages/handles/typed_handle.hpp"

namespace cafmq {

// clang-format off
/// A member of a consumer group, as its group addresses it.
using group_member_handle = typed_handle<
  void(struct queue_assignment), void(struct member_replaced), void(struct commit_wanted)>;

/// A member of a producer group, as its group addresses it.
using producer_member_handle = typed_handle<
  void(member_replaced), void(struct check_transactions), void(struct take_reply)>;
// clang-format on

} // namespace cafmq
