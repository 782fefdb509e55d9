#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "messages/subscription.hpp"
#include "messages/transactions.hpp"
#include "runtime/testing/scenario/chronicle.hpp"

namespace cafmq::scenario {

/// A message as a request or response names it. What that does not say is empty.
struct wire_message {
  std::string id{};
  std::string topic{}; ///< of a retry: the original one
  message_place place{};
  std::int64_t position = -1;
  std::string properties{};
  std::string label{}; ///< the name that a built-in producer would have given it
  std::size_t body_hash = 0;
};

/// A request of a program in any protocol, and its response as far as that has reached the program.
struct client_call {
  enum class kind : std::uint8_t {
    send,
    decide, ///< a transaction
    recall,
    subscribe,
    pull,
    pop,
    commit,
    locate,  ///< the committed offset, before a queue is consumed
    lock,    ///< a queue, for orderly consumption
    release, ///< a queue, after all started messages are committed; without one: all queues
    acknowledge,
    postpone,     ///< a popped message, which has failed unless it is acknowledged later
    give_back,    ///< for a retry, or as a dead letter
    connected,    ///< no request: the first bytes of a connection
    disconnected, ///< no request: a node has closed a connection that had carried sends
  };
  enum class result : std::uint8_t { none, succeeded, refused, in_doubt };

  kind what = kind::send;
  std::string group{};
  message_place place{}; ///< the queue; with the first offset of a pull, or a committed one
  std::vector<wire_message> messages{}; ///< of a pull or pop: those in the response
  subscription wanted{};
  transaction_state decision = transaction_state::unknown;
  bool is_transaction = false;
  bool is_oneway = false;
  bool is_broadcast = false;
  bool is_ordered = false;
  bool is_from_cafmq = false;
  wall_time_ms born = 0; ///< when the client has begun the send; 0: unknown

  std::string program{};
  story_time at{0};
  result outcome = result::none;
  story_time ended{0};
  std::string text{}; ///< the status of a receipt, unless it is SEND_OK, or why it has failed
};

/// A reference to a call stays valid.
using call_log = std::deque<client_call>;

} // namespace cafmq::scenario
