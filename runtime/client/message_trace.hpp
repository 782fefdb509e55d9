#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "actors/support/ports.hpp"
#include "messages/codec/trace_records.hpp"
#include "runtime/client/consume_outcome.hpp"
#include "runtime/client/producer.hpp"

namespace cafmq {

/// Writes to the trace topic what a producer or consumer does with its messages. It holds nobody
/// up: when too much waits, traces are dropped.
class message_trace : public std::enable_shared_from_this<message_trace> {
public:
  /// `group`: of that producer or consumer.
  message_trace(const std::shared_ptr<client_core>& core, std::string group);

  /// Messages are about to be sent. Call what it returns with their results, or with none.
  std::function<void(std::span<const send_result>)> sending(std::span<const message> messages,
                                                            bool half);
  /// A program has decided about a transaction.
  void ended(const message& half, const transaction_result& how);

  /// A listener is about to get messages. Call what it returns with the outcome.
  std::function<void(consume_status)> consuming(std::span<const received_message> messages);

  using listener = std::function<consume_outcome(std::span<const received_message>)>;
  /// The same listener, traced.
  static listener traced(std::shared_ptr<message_trace> trace, listener work);
  /// For programs without a listener: call it with what is consumed. Empty: the client traces
  /// nothing.
  static std::function<void(std::span<const received_message>)>
  of_consumed(const std::shared_ptr<client_core>& core, const std::string& group);

private:
  void write(std::span<const trace_record> records);

  const std::string group_;
  const std::string host_;
  const wall_clock clock_;
  producer to_;
};

} // namespace cafmq
