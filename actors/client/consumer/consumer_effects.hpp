#pragma once

#include <variant>
#include <vector>

#include "actors/support/log.hpp"
#include "messages/client_consuming.hpp"
#include "messages/client_events.hpp"
#include "messages/consuming.hpp"
#include "messages/groups.hpp"
#include "messages/queue_bounds.hpp"

namespace cafmq {

// What a consumer's machine wants done. The actor carries it out and brings the answers back.

using queue_request = std::variant<pull_messages, get_queue_bounds, search_offset, fetch_offsets>;

/// A question about one queue to its broker; the answer comes back with the ticket.
struct ask_about_queue {
  message_queue queue;
  std::int64_t ticket = 0;
  queue_request request;
  std::int64_t slave = 0; ///< to the slave of this id; 0: to where the group is
};

struct deliver_batch {
  consume_batch batch;
};

using group_request = std::variant<join_consumer_group, lock_queues, commit_offsets,
                                   leave_consumer_group, release_queues, unlock_queues>;

/// Take back what no listener has begun in this queue: it waits for its deliveries.
struct recall_queue {
  message_queue queue;
};

/// To a consumer group. All but the last two are answered.
struct tell_group {
  broker_name broker;
  group_request request;
};

/// Messages that failed, to the broker of their queue, which is to bring them again later.
/// Answered.
struct return_failed {
  message_queue queue;
  std::vector<queue_offset> offsets;
  return_messages request;
};

/// Broadcasting: keep these offsets, the whole list.
struct keep_offsets {
  std::vector<consumed_position> positions;
};

/// For the log. What a program may want to act on is a `client_event`.
using report = log::line;

/// Everything is given back; the consumer may end.
struct consumer_done {
  std::int32_t running_listeners = 0;
};

using consumer_effect =
  std::variant<ask_about_queue, deliver_batch, recall_queue, tell_group, return_failed,
               keep_offsets, report, client_event, consumer_done>;
using consumer_effects = std::vector<consumer_effect>;

} // namespace cafmq
