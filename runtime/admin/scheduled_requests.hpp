#pragma once

#include <span>
#include <vector>

#include "runtime/admin/cluster_questions.hpp"
#include "runtime/admin/message_cursor.hpp"

// Messages that wait for their time. Each function throws `refused`.

namespace cafmq::administration {

/// The topic that a timer, a delayed message or a half message waits for; empty for other records.
topic_name destination_of(const received_message& waiting);
/// Empty, if the record is not a timer.
message_recalled delivery_of_timer(const received_message& timer);

/// The list of all messages of this query, whatever its limits are.
message_query list_of_scheduled(const scheduled_query& query);
scheduled_message as_scheduled(const listed_message& listed);

struct earliest_messages {
  std::vector<scheduled_message> messages; ///< by their delivery time
  bool has_more = false;
  bool is_partial = false; ///< the limits have ended the search, so others may be due earlier
  std::vector<list_gap> gaps{};
};

/// Brokers do not keep their timers in that order, so this examines all of them. The limits are for
/// each broker. Pre: `query.due`.
earliest_messages earliest_scheduled(const cluster_questions& cluster, message_query query,
                                     std::size_t count_max, const page_limits& limits = {});

// See `admin`.
scheduled_list scheduled_messages(const cluster_questions& cluster, const scheduled_query& query);
message_recalled recall_scheduled(const cluster_questions& cluster, const scheduled_message& one);
/// One result for each. Those of a broker do not wait for each other.
std::vector<result<message_recalled>> recall_scheduled(const cluster_questions& cluster,
                                                       std::span<const scheduled_message> all);

} // namespace cafmq::administration
