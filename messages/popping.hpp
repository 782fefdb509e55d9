#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <vector>

#include "messages/byte_block.hpp"
#include "messages/ids.hpp"
#include "messages/message.hpp"
#include "messages/message_filter.hpp"
#include "messages/subscription.hpp"
#include "messages/wire.hpp"

namespace cafmq {

// Members of a group that pop own no queues. Each message is given to one of them, nobody else sees
// it for a while, and it comes again, to any of them, when it was not acknowledged by then
// (RocketMQ: PopMessageProcessor.java).

inline constexpr std::int32_t pop_count_limit = 1'024;
/// A message may be kept from others for so long at once.
inline constexpr std::chrono::milliseconds invisible_limit = std::chrono::hours{12};

/// What a member of a popping group shares with the others: not queues, but messages.
inline constexpr const char* popping_strategy = "POP";

/// Whether messages of one message group (`property::sharding_key`) wait for each other. Those
/// without a group are a group, too.
enum class pop_order : std::uint8_t {
  none = 0,
  one_by_one = 1, ///< a message when all before it are done
  /// All that are there go to one member, which works on them in turn. When it fails with one that
  /// has no group, those behind it come again, too (RocketMQ: ConsumerOrderInfoManager.java).
  in_runs = 2,
};

/// What a pop request is for. Only `take` gets records.
enum class pop_purpose : std::uint8_t {
  take,
  look,         ///< `count` is 1 if a pop would get a message
  count_others, ///< `count` is the number of pops that wait for this queue
};

/// Answer: `popped_messages`, of one queue. Where there are none, the request waits for `suspend`.
/// Errors: as for `pull_messages`.
struct pop_messages {
  group_name group;
  client_id client;
  topic_name topic;
  std::int32_t count_max = 32; ///< up to pop_count_limit
  std::int32_t bytes_max = 1024 * 1024;
  std::chrono::milliseconds invisible{60'000}; ///< up to invisible_limit
  std::chrono::milliseconds suspend{0};
  message_filter filter{};
  consume_from from = consume_from::group_start; ///< where the group has not begun yet
  pop_order order = pop_order::none;
  /// Of a member that asks once more, since it may have missed the answer: it gets the same
  /// messages again, in order. 0: it does not.
  std::uint32_t attempt = 0;

  queue_id queue{-1}; ///< only from this one; below 0: from any
  pop_purpose purpose = pop_purpose::take;
  /// The consumer queues messages for a listener, and reports each failure. A delivery that ends
  /// without a report may not have reached the listener, so it is no attempt unless it was single.
  bool prefetches = false;
};
CAFMQ_WIRE(pop_messages)

struct popped_messages {
  local_queue queue;
  queue_history history;  ///< the life of the queue that all offsets here belong to
  wall_time_ms since = 0; ///< as in `pop_progress`
  std::int32_t count = 0;
  budgeted<byte_block> records;         ///< whole ones, as in `pulled_messages`
  std::vector<std::int32_t> deliveries; ///< of each message, with this one
  /// Earlier deliveries that were no attempts, where there are any.
  std::map<queue_offset, std::int32_t> uncounted{};
  /// The consumer has nothing else of this broker, so this delivery counts even without a report.
  bool is_single = false;

  /// How often a listener may have failed on the message since it was stored.
  std::int32_t failures_before(queue_offset offset, std::int32_t delivery) const {
    const auto found = uncounted.find(offset);
    return delivery - 1 - (found == uncounted.end() ? 0 : found->second);
  }
};
CAFMQ_WIRE(popped_messages)

/// One delivery of a message: whoever got it can settle it.
struct pop_receipt {
  local_queue queue;
  queue_history history;
  wall_time_ms since = 0; ///< as in `popped_messages`, or when it was given out
  queue_offset offset;
  std::int32_t delivery = 1;

  bool operator==(const pop_receipt&) const = default;
};
CAFMQ_WIRE(pop_receipt)

enum class pop_outcome : std::uint8_t {
  done = 0,     ///< nobody gets it again
  again = 1,    ///< it comes again after `after`, counted from now
  untried = 2,  ///< it comes again at once, as if it had not been given out
  hopeless = 3, ///< nobody can ever do it: a dead letter
  /// As `again`, but the next delivery has the same number.
  suspended = 4,
  /// Changes nothing, and is late unless the message is finished.
  verify = 5,
};

/// Whether the message stays invisible for `settle_popped::after`.
constexpr bool hides(pop_outcome outcome) {
  return outcome == pop_outcome::again || outcome == pop_outcome::suspended;
}

/// A member says what became of messages. Answer: `popped_settled`. Errors: group_not_exist,
/// invalid_parameter.
struct settle_popped {
  group_name group;
  std::vector<pop_receipt> receipts;
  pop_outcome outcome = pop_outcome::done;
  std::chrono::milliseconds after{0};
  /// A proxy renews or releases the messages. That does not tell whether a listener has seen them.
  bool is_from_proxy = false;
};
CAFMQ_WIRE(settle_popped)

struct popped_settled {
  /// Which receipts came too late, by their places: these messages are settled, or somebody else
  /// has them.
  std::vector<std::int32_t> late;
};
CAFMQ_WIRE(popped_settled)

/// A proxy renews the messages of a push consumer, and does not know those that the consumer got
/// through another proxy, or from another master. Each of them would block its message group until
/// its invisible time is over. They are delivered again at once, to this consumer only, and its
/// waiting pops end. Response: `popped_settled`, empty.
struct reclaim_popped {
  group_name group;
  client_id client;
  topic_name topic;                    ///< the group's retry topic counts, too
  std::vector<pop_receipt> receipts{}; ///< these stay as they are: the proxy renews them
  /// The proxy stops. The client's pops of all topics end, and it keeps its messages.
  bool only_ends_pops = false;
};
CAFMQ_WIRE(reclaim_popped)

} // namespace cafmq
