#pragma once

#include <set>

#include "runtime/admin/cluster_questions.hpp"

namespace cafmq::administration {

struct retrying_groups {
  std::set<group_name> groups{};
  bool is_whole = true; ///< else there may be more
};

/// The groups with retries or redeliveries of a topic's messages that are scheduled or unread, as
/// far as a few seconds and the user's permissions allow.
retrying_groups groups_with_retries(const cluster_questions& cluster, const topic_name& topic);

} // namespace cafmq::administration
