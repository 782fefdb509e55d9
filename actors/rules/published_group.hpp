#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <set>

#include "actors/rules/published_queue.hpp"
#include "messages/admin/group_description.hpp"
#include "messages/log_extent.hpp"

namespace cafmq {

/// What a consumer group publishes for its observers. It does not depend on the ends of the queues,
/// so new messages do not outdate it.
struct published_group {
  group_description description; ///< without queues and lag
  std::map<local_queue, published_queue> queues{};
  /// No member watches these, so they may have got queues that are not listed.
  std::set<topic_name> unwatched_topics{};
  std::set<topic_name> dropped_topics{}; ///< as in `topic_lag_details`
  std::map<topic_name, message_filter> pop_filters{};
  std::chrono::steady_clock::time_point started{};
  std::int64_t log_epoch = 0;
  /// Expires when the group changes or ends. Empty for an active group, which changes constantly.
  std::weak_ptr<const void> validity{};
};

} // namespace cafmq
