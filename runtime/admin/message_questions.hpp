#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "messages/admin/message_queries.hpp"
#include "runtime/admin/cluster_questions.hpp"
#include "runtime/admin/message_cursor.hpp"
#include "runtime/admin/scheduled_requests.hpp"

namespace cafmq::administration {

// How `admin` looks for messages; see there. Each function throws `refused`.

/// Ends a search of the masters that has found nothing. A `missing` one may have the message.
[[noreturn]] void refuse_not_found(const std::string& text,
                                   const std::vector<unreachable_broker>& missing);

/// If `topic` has no such message, it returns the timer, delayed message or half message that waits
/// for that topic.
received_message view_message(const cluster_questions& cluster, const std::string& id,
                              const topic_name& topic);
/// Sets `repeats` and `has_more_repeats` for the message of `life`.
void add_repeats(const cluster_questions& cluster, message_life& life);
message_recalled recall_message(const cluster_questions& cluster, const std::string& id);

/// As it was typed, without blanks around it; then in capitals, if that differs.
std::vector<std::string> spellings_of_id(std::string_view id);

struct key_topics {
  std::vector<std::string> topics; ///< sorted; a message that waits counts for its destination
  std::vector<list_gap> gaps;
};
/// The topics in which an accepted message has this key.
key_topics topics_with_key(const cluster_questions& cluster, const std::string& key,
                           const std::function<bool(const received_message&)>& accepts);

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

struct keyed_message {
  received_message message;
  bool is_tombstone = false;
};
/// The newest message whose whole KEYS property is `key`, on all brokers of a compacted topic.
std::optional<keyed_message> newest_of_key(const cluster_questions& cluster,
                                           const topic_name& topic, const std::string& key);

} // namespace cafmq::administration
