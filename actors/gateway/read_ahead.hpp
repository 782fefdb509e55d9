#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include "messages/admin/group_queue.hpp"
#include "messages/consuming.hpp"

namespace cafmq::gateway {

/// RocketMQ's clients pull 32 messages at a time. Where one goes through a long queue, the broker
/// is asked for many more at once, and the next pulls are answered from them.
class read_ahead {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// What waits for its client longer than this is forgotten.
  static constexpr std::chrono::seconds kept_for{1};

  /// What a client gets of an answer of the broker.
  struct part {
    pulled_messages from; ///< with `next` and `count` of the part
    std::string_view records;
  };

  /// The answer to a pull, if it is here already.
  std::optional<part> find(const pull_messages& pull, time_point now);
  /// The pull as the broker gets it. The memory for this has an end: where many `clients` go
  /// through many queues, each gets little ahead, or nothing. 0: nobody knows the client.
  pull_messages widened(pull_messages pull, std::size_t clients) const;
  /// The broker has answered `pull`: what the client gets now.
  part keep(const pull_messages& pull, pulled_messages found, time_point now);
  void forget_old(time_point now);
  /// False: something is there to be forgotten later.
  bool empty() const { return rests_.empty(); }

private:
  using group_queue = std::pair<group_name, local_queue>;
  struct rest {
    pulled_messages found;
    std::size_t begin = 0; ///< of what is left of its records, maybe nothing
    queue_offset next;     ///< where the client goes on
    message_filter filter;
    time_point used;
  };

  part take(const group_queue& whose, const pull_messages& pull, rest from, time_point now);

  std::map<group_queue, rest> rests_;
};

} // namespace cafmq::gateway
