#pragma once

#include <caf/expected.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "actors/gateway/grpc/wire_values.hpp"
#include "actors/gateway/send_preparation.hpp"
#include "messages/codec/record.hpp"

namespace cafmq {
struct grpc_traits;
}

namespace cafmq::gateway::grpc {

/// gRPC has no producer groups. As at Apache's proxy, the topic's name is used as one.
group_name producer_group_of(const topic_name& topic);

/// The messages of a send, in the terms of a record.
struct checked_send {
  struct one_message {
    std::string id;
    std::string body;
    std::string properties;
    bool is_packed = false; ///< with gzip
  };

  topic_name topic;
  std::string message_group;   ///< or the lite topic
  std::int64_t layout = 0;     ///< as in `local_send`, once its queue is chosen
  std::int64_t id_brokers = 0; ///< likewise
  wall_time_ms born = 0;
  std::vector<one_message> messages;
  std::size_t bytes = 0; ///< of bodies and properties
};

/// Moves the bodies from `request` to `result`. `peer` is the born host
/// of a message that names none.
verdict read_send(pb::SendMessageRequest& request, std::string_view peer, checked_send& result);

/// Removes the compression of the bodies. Call it only for a sender that is authorized.
verdict unpack(checked_send& send);

/// As `prepare_send`, for a queue of the broker in `facts`.
caf::expected<translated_send> prepare(const checked_send& send, queue_id queue,
                                       const session_facts& facts, wall_time_ms now);

/// A stored record as the SDKs want it, without what belongs to one delivery. A body that cannot
/// be decompressed is labelled GZIP, so the SDK treats it as corrupt.
void write(pb::Message& to, const record_view& record);

/// Compresses a written message that is too large for the SDK. False: the SDK cannot take it, and
/// would fail the whole response.
bool fit_for(const grpc_traits& sdk, pb::Message& message);

} // namespace cafmq::gateway::grpc
