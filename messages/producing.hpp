#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "messages/byte_block.hpp"
#include "messages/delayed_batches.hpp"
#include "messages/ids.hpp"
#include "messages/inspect.hpp"
#include "messages/message_type.hpp"
#include "messages/send_result.hpp"

namespace cafmq {

/// Messages for one queue, sent by a producer: one or many, stored contiguously and in order, or
/// not at all. `drafts` is a run of records in commit-log layout (messages/codec/record.hpp) with
/// this topic and queue id, in which the broker fills in body CRC, queue offset, log position,
/// store time and store host. Answer: `send_receipt`. Errors: topic_not_exist, no_permission,
/// message_illegal, invalid_parameter, system_busy, service_not_available; after each of them
/// nothing is stored.
///
/// Delayed messages must all be of one `delay_class`, and the receipt says where they wait. A
/// server that takes them only one at a time refuses the batch with not_supported.
struct send_batch {
  group_name producer_group;
  topic_name topic;
  queue_id queue;
  std::int32_t count = 1; ///< records in `drafts`
  bool wait_store = true; ///< false: acknowledged before the flush, also under SYNC_FLUSH
  byte_block drafts;
  bool repeated =
    false; ///< an earlier attempt may have been stored: look before it is stored again
  /// Nobody sees these messages before their transactions are committed. The offsets in the answer
  /// are those where they wait.
  bool half = false;
  bool any_type = false; ///< the topic's type does not count, as at RocketMQ's brokers

  // What the broker notes at its front door, which stays in the process.
  std::shared_ptr<void> charge;                  ///< room in memory, given back with the last copy
  std::chrono::steady_clock::time_point taken{}; ///< when it came
  message_type type = message_type::normal;      ///< of its first message
  /// The broker has accepted these messages before, so today's limits for sends do not apply.
  bool was_accepted = false;
  /// The sender takes any receipt for a confirmation, so every status but SEND_OK is an error.
  bool needs_replicas = false;
  /// With `repeated`: no earlier attempt lies before this position.
  log_position not_before{};
  /// A gateway batches only sends that agree in this.
  delay_class delay = not_delayed;
  std::string half_user{}; ///< see messages/send_user.hpp
  /// The fingerprint of the queues among which a message group has chosen `queue`; 0: none has.
  std::int64_t layout = 0;
  /// Of a compacted topic: a message is left out if the store has a newer one of its key.
  bool is_key_copy = false;
  /// Its sender stops waiting then; zero: that is unknown.
  std::chrono::steady_clock::time_point deadline{};
};
CAFMQ_INSPECT(send_batch, producer_group, topic, queue, count, wait_store, drafts, repeated, half,
              any_type)

/// The same without an answer: nothing is promised and nothing reported.
struct send_oneway {
  send_batch batch;
};
CAFMQ_INSPECT(send_oneway, batch)

/// A consumer has answered a request: the broker to the producer group, and that to the client.
struct take_reply {
  client_id client;
  broker_name broker;
  byte_block record;
};
CAFMQ_INSPECT(take_reply, client, broker, record)

/// The batch is stored. The records lie contiguously from `first_position`, so the sender, who
/// knows their sizes, knows the position and hence the offset message id of each.
struct send_receipt {
  send_status status = send_status::send_ok;
  queue_offset first_offset;
  log_position first_position;
  wall_time_ms store_timestamp = 0;
  queue_id queue{-1}; ///< where the broker has chosen it; below 0: as the batch says
  /// Of the second message and the following ones, where the broker has named them: over RocketMQ's
  /// protocol it adds properties, so the sender does not know the sizes. Not serialized.
  std::vector<log_position> later_positions{};
};
CAFMQ_INSPECT(send_receipt, status, first_offset, first_position, store_timestamp, queue)

} // namespace cafmq
