#pragma once

#include <atomic>
#include <memory>

namespace cafmq {

/// The broker revokes it before anything changes that a read policy follows from. So a response
/// that arrives while it is valid has no message from after the change. Any thread may check it.
struct read_lease {
  using flag = std::shared_ptr<const std::atomic<bool>>;

  flag is_group_changed{}; ///< null, like the next: it is never revoked
  flag is_topic_changed{};

  bool is_valid() const { return !is_group_changed || (!*is_group_changed && !*is_topic_changed); }
};

} // namespace cafmq
