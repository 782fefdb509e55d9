#pragma once

#include <string>

#include "messages/admin/recall.hpp"
#include "messages/client_producing.hpp"
#include "messages/message_carrier.hpp"

namespace cafmq {

/// Replies to a request that was consumed. Response: `sent_message`. Errors: as for `send_message`;
/// invalid_parameter if `request` was not sent with `send_request`.
struct send_reply {
  received_message request;
  std::string body;
};

/// Recalls a message with a timer. The fields are those of its `sent_message`. Response:
/// `message_recalled`. Errors: message_not_found, broker_not_exist, request_timeout;
/// invalid_parameter if it is due within a second.
struct recall_delayed {
  message_queue queue;
  std::string msg_id;
};

/// A producer actor.
using message_producer =
  extended_handle<producer_handle, sent_message(send_reply), message_recalled(recall_delayed)>;

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::send_reply)
CAFMQ_LOCAL_MESSAGE(cafmq::recall_delayed)
