#pragma once

#include <string>
#include <vector>

#include "messages/admin/message_queries.hpp"
#include "runtime/admin/cluster_questions.hpp"

namespace cafmq::administration {

// How `admin` looks for messages; see there. Each function throws `refused`.

/// Ends a search of the masters that has found nothing. A `missing` one may have the message.
[[noreturn]] void refuse_not_found(const std::string& text,
                                   const std::vector<unreachable_broker>& missing);

received_message view_message(const cluster_questions& cluster, const std::string& id,
                              const topic_name& topic);
/// Sets `repeats` and `has_more_repeats` for the message of `life`.
void add_repeats(const cluster_questions& cluster, message_life& life);
message_recalled recall_message(const cluster_questions& cluster, const std::string& id);

// In scheduled_requests.cpp.
scheduled_list scheduled_messages(const cluster_questions& cluster, const scheduled_query& query);
message_recalled recall_scheduled(const cluster_questions& cluster, const scheduled_message& one);

std::vector<received_message> query_messages(const cluster_questions& cluster,
                                             const topic_name& topic, const std::string& key,
                                             int count_max, wall_time_ms begin, wall_time_ms end);
std::vector<received_message> messages_between(const cluster_questions& cluster,
                                               const topic_name& topic, wall_time_ms begin,
                                               wall_time_ms end, int count_max,
                                               std::size_t bytes_max);
std::vector<received_message> messages_at(const cluster_questions& cluster,
                                          const message_queue& queue, std::int64_t offset,
                                          int count_max);

struct queue_page {
  std::vector<received_message> messages;
  std::int64_t next = 0; ///< where the next read begins
};
/// One pull, which can return fewer messages than there are.
queue_page read_page(const cluster_questions& cluster, const broker_info& master,
                     const message_queue& queue, std::int64_t from, int count_max);

struct keyed_message {
  received_message message;
  bool is_tombstone = false;
};
/// The newest message whose whole KEYS property is `key`, on all brokers of a compacted topic.
std::optional<keyed_message> newest_of_key(const cluster_questions& cluster,
                                           const topic_name& topic, const std::string& key);

} // namespace cafmq::administration
