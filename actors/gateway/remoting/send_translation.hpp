#pragma once

#include <caf/expected.hpp>
#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "messages/admin.hpp"
#include "messages/codec/message_id.hpp"
#include "messages/consuming.hpp"
#include "messages/producing.hpp"
#include "messages/remoting/command.hpp"

namespace cafmq::gateway {

/// Where a client is, and who serves it.
struct session_facts {
  std::string cluster;
  std::string broker;
  std::uint32_t broker_address = 0; ///< IPv4, host order; part of each message id
  std::int32_t broker_port = 0;
  std::uint32_t client_address = 0;
  std::int32_t client_port = 0;
};

/// What a client is told of its messages beside their place.
struct sent_messages {
  queue_id queue;              ///< that the client wants; below 0: any
  std::string unique_key;      ///< of the first message
  std::string recall_handle{}; ///< of a message with a delivery time of its own
  std::vector<std::int64_t>
    starts{}; ///< of the second record and the others, in bytes from the first
};

/// A client's send as brokers want it.
struct translated_send {
  /// Still without its records. A message for a retry topic comes from a consumer that could not
  /// give it back.
  std::variant<send_batch, return_messages> letter;
  byte_block::bytes drafts;
  sent_messages sent;
  bool is_plain = false; ///< others for the same queue may be stored with it as one batch
};

/// Reads requests 10, 310, 320, 324 and 325. `keys` makes unique keys where a client has none.
/// Errors: system_error for fields that are missing, message_illegal for a batch that is none.
caf::expected<translated_send> read_send(const remoting::command& request,
                                         const session_facts& facts, unique_key_source& keys,
                                         wall_time_ms now);

/// Reads request 370: a message that waits for its delivery time is not to be delivered. Errors:
/// system_error, invalid_parameter.
caf::expected<recall_message> read_recall(const remoting::command& request,
                                          const session_facts& facts);

/// What the client is told of it.
remoting::answer answer_of(const send_receipt& receipt, sent_messages sent,
                           const session_facts& facts);

} // namespace cafmq::gateway
