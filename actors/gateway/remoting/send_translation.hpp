#pragma once

#include <caf/expected.hpp>
#include <optional>

#include "actors/gateway/send_preparation.hpp"
#include "messages/admin/recall.hpp"
#include "messages/remoting/command.hpp"
#include "messages/send_receipt.hpp"

namespace cafmq::gateway {

/// Reads requests 10, 310, 320, 324 and 325. `keys` makes unique keys where a client has none.
/// Errors: system_error for fields that are missing, message_illegal for a batch that is none.
caf::expected<translated_send> read_send(const remoting::command& request,
                                         const session_facts& facts, unique_key_source& keys,
                                         wall_time_ms now,
                                         std::optional<first_attempt> repeats = {});

/// Reads request 370: a message that waits for its delivery time is not to be delivered. Errors:
/// system_error, invalid_parameter.
caf::expected<recall_message> read_recall(const remoting::command& request,
                                          const session_facts& facts);

/// What the client is told of it.
remoting::answer answer_of(const send_receipt& receipt, sent_messages sent,
                           const session_facts& facts);
/// The body of the response to a batch of records.
std::string encode_starts(const std::vector<std::int64_t>& starts);

} // namespace cafmq::gateway
