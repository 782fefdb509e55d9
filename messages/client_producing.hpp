#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "messages/client.hpp"
#include "messages/message.hpp"
#include "messages/received_message.hpp"

namespace cafmq {

// What an application's actor says to its producer. None of it leaves the process.

/// Sends one message. With `key` the queue is chosen by the key's hash, so that one key stays in
/// one queue; with `queue` it goes there; else the producer takes the queues in turn. A chosen
/// queue is never exchanged for another on a retry. Answer: `sent_message`. Errors:
/// message_illegal, invalid_parameter, topic_not_exist, no_name_server, broker_not_exist,
/// request_timeout, and the broker's refusals.
struct send_message {
  message content;
  std::string key;
  message_queue queue; ///< an empty broker name: not chosen
  /// Nobody gets it before `end_transaction` says so. The answer's offset is where it waits.
  bool half = false;
};
CAFMQ_INSPECT(send_message, content, key, queue, half)

struct sent_message {
  send_status status = send_status::send_ok;
  std::string msg_id;        ///< unique key
  std::string offset_msg_id; ///< broker address and log position
  message_queue queue;
  queue_offset offset;
  log_position origin{}; ///< for `end_transaction`; not serialized
};
CAFMQ_INSPECT(sent_message, status, msg_id, offset_msg_id, queue, offset)

/// How the program's part of a transaction has ended. Answer: `transaction_ended`. Error:
/// request_timeout, when the broker has not confirmed it: then it asks.
struct end_transaction {
  sent_message half;
  transaction_state state = transaction_state::unknown;
};
CAFMQ_INSPECT(end_transaction, half, state)

struct transaction_ended {
  transaction_end end = transaction_end::open;
};
CAFMQ_INSPECT(transaction_ended, end)

/// The producer to its program: how has this transaction ended? It may be one of another producer
/// of the group. Answer: `transaction_checked`.
struct check_transaction {
  byte_block record;
  broker_name broker;

  received_message message() const {
    return {record, 0, std::make_shared<const std::string>(broker.value)};
  }
};
CAFMQ_INSPECT(check_transaction, record, broker)

struct transaction_checked {
  transaction_state state = transaction_state::unknown;
};
CAFMQ_INSPECT(transaction_checked, state)

using transaction_checker_handle = typed_handle<transaction_checked(check_transaction)>;

/// From now on this actor knows how transactions have ended.
struct answer_checks {
  transaction_checker_handle checker;
};
CAFMQ_INSPECT(answer_checks, checker)

/// Sends messages of one topic as one batch: all into one queue, with consecutive offsets, or none.
/// Answer: `sent_messages`.
struct send_messages {
  std::vector<message> contents;
  std::string key;
  message_queue queue;
};
CAFMQ_INSPECT(send_messages, contents, key, queue)

struct sent_messages {
  std::vector<sent_message> results; ///< in the order of the batch
};
CAFMQ_INSPECT(sent_messages, results)

/// Sends a message, and waits until a consumer has answered it. Answer: `received_reply`. Errors:
/// as for `send_message`; request_timeout, when nobody has answered.
struct send_request {
  message content;
  std::chrono::milliseconds timeout{3'000};
  std::string key; ///< as in `send_message`
};
CAFMQ_INSPECT(send_request, content, timeout, key)

struct received_reply {
  byte_block record;
  broker_name broker;

  received_message message() const {
    return {record, 0, std::make_shared<const std::string>(broker.value)};
  }
};
CAFMQ_INSPECT(received_reply, record, broker)

/// Sends without an answer: once, unacknowledged, nothing is reported.
struct send_message_oneway {
  message content;
};
CAFMQ_INSPECT(send_message_oneway, content)

/// The program to its producer: look into the outbox.
struct drain_outbox {};
CAFMQ_INSPECT_EMPTY(drain_outbox)

/// Refuse new sends, finish those under way, leave the group, end. Answer: `producer_closed`.
struct close_producer {};
CAFMQ_INSPECT_EMPTY(close_producer)

struct producer_closed {
  std::int32_t unfinished = 0; ///< sends that were given up
};
CAFMQ_INSPECT(producer_closed, unfinished)

/// The queues that sends to a topic may go to. Answer: `writable_queues`. Errors: topic_not_exist,
/// no_name_server.
struct get_writable_queues {
  topic_name topic;
};
CAFMQ_INSPECT(get_writable_queues, topic)

struct writable_queues {
  std::vector<message_queue> queues; ///< sorted
};
CAFMQ_INSPECT(writable_queues, queues)

/// The producer's reminders to itself.
struct producer_tick {};
CAFMQ_INSPECT_EMPTY(producer_tick)

struct producer_heartbeat {};
CAFMQ_INSPECT_EMPTY(producer_heartbeat)

using producer_handle =
  typed_handle<void(member_replaced), sent_message(send_message), sent_messages(send_messages),
               void(send_message_oneway), transaction_ended(end_transaction), void(answer_checks),
               void(check_transactions), received_reply(send_request), void(take_reply),
               void(drain_outbox), writable_queues(get_writable_queues),
               producer_closed(close_producer)>;

} // namespace cafmq
