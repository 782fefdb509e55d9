#pragma once

#include <algorithm>
#include <caf/expected.hpp>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "actors/client/producer/outgoing.hpp"
#include "config/client_config.hpp"
#include "messages/client.hpp"

namespace cafmq {

/// Did no broker answer? CAF gives errors of its own in place of an answer. After these a message
/// may be stored or not, after a refusal by the broker it is not.
bool leaves_doubt(const caf::error& why);

/// Is the broker there, but takes no messages at present?
bool is_passing(errc code);

/// May a send that a broker refused with `code` be tried again? Sync sends on the codes of
/// RocketMQ's DefaultMQProducer.retryResponseCodes; async sends only when the broker stops or
/// cannot store for now, one-way sends never. Waiting for a busy broker does not count as a retry.
bool is_retriable_answer(errc code, send_mode mode);

/// How many refusals end a send.
std::int32_t attempts_max(send_mode mode, const producer_config& config);

/// One broker's part of a topic's queues, which are sorted by broker.
struct queue_share {
  std::size_t first = 0; ///< index of its first queue
  std::size_t count = 0; ///< at least one
};

/// Takes the queues of a topic in turn, from a random start. A turn costs a look at each broker at
/// most, however many queues there are.
class queue_rotation {
public:
  explicit queue_rotation(std::uint64_t start = 0) : next_(start) {}

  /// The index of the next queue whose broker `passes(share)`; nullopt when none does. `shares` are
  /// `queue_share`s, one behind the other from 0.
  template <class Shares, class Predicate>
  std::optional<std::size_t> next(const Shares& shares, Predicate passes) {
    if (shares.empty()) return std::nullopt;
    auto index = static_cast<std::size_t>(next_ % (shares.back().first + shares.back().count));
    auto at = std::upper_bound(shares.begin(), shares.end(), index,
                               [](std::size_t i, const auto& share) { return i < share.first; })
              - 1;
    for (std::size_t looked_at = 0; looked_at < shares.size(); ++looked_at) {
      if (passes(*at)) {
        next_ = index + 1;
        return index;
      }
      if (++at == shares.end()) at = shares.begin();
      index = at->first;
    }
    return std::nullopt;
  }

private:
  std::uint64_t next_;
};

/// The queue that the caller chose, by itself, its selector or its key's hash
/// (SelectMessageQueueByHash). Errors: broker_not_exist for a broker outside the route,
/// invalid_parameter for a queue of another topic or a selector that throws.
/// Pre: the view has writable queues or a route.
caf::expected<message_queue> chosen_queue(const queue_choice& choice, const topic_view& view);

} // namespace cafmq
