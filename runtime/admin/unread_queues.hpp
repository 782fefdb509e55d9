#pragma once

#include <cstdint>
#include <vector>

#include "messages/admin/group_description.hpp"
#include "messages/admin/topic_stats.hpp"
#include "runtime/admin/cluster_questions.hpp"

namespace cafmq::administration {

/// Queues `first`..`end`-1.
struct queue_range {
  std::int32_t first = 0;
  std::int32_t end = 0;

  bool contains(queue_id queue) const { return queue.value >= first && queue.value < end; }
};

/// What would be lost if nobody read these queues of a topic any more: `stored` says what is in
/// them, `groups` are the consumer groups of the broker. Only a fresh description has the
/// queues of a broadcasting group.
std::vector<unread_messages> unread_messages_in(const topic_name& topic, const broker_name& broker,
                                                const topic_stats& stored,
                                                const std::vector<group_description>& groups,
                                                queue_range range);

/// The same, asked of the broker; also of queues that the topic has no more.
std::vector<unread_messages> unread_in(const cluster_questions& cluster, const broker_info& broker,
                                       const topic_name& topic, queue_range range);

std::vector<unread_messages> find_unread(const cluster_questions& cluster,
                                         const unread_query& query);

} // namespace cafmq::administration
