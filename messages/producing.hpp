#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "messages/byte_block.hpp"
#include "messages/ids.hpp"
#include "messages/send_result.hpp"
#include "messages/wire.hpp"

namespace cafmq {

/// A batch without messages, which asks whether sends would get through: master_probe.hpp.
enum class probe_kind : std::uint8_t { none, ping, masters };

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

  /// The fingerprint of the queues among which a message group has chosen `queue`; 0: none has.
  std::int64_t layout = 0;
  std::string user{}; ///< whose quota it counts for, as a gateway says; empty: nobody's
  /// Of half messages: who gets their checks. A client id or, before a remoting client has named
  /// that, the `address` that it will join with.
  std::string sender{};
  std::string application{}; ///< likewise; as in `join_producer_group`

  /// The `sender_code` of a client that repeats sends without saying so, but gives each new send a
  /// new id. 0: it is not such a client.
  std::int32_t sender_code = 0;
  /// The fingerprint of the brokers among which the id has chosen this one; 0: there is no other.
  std::int64_t id_brokers = 0;
  /// The version of the layout by which another broker has found the home of these deduplication
  /// keys here; 0: none has.
  std::int64_t key_layout = 0;
  /// Nothing is stored. The receipt lists each message, and says which ones are repeats.
  bool only_finds = false;
  broker_name searcher{}; ///< with `only_finds`: the broker that is about to store the messages
  /// With `only_finds`: a referral to `searcher` is logged for each key that is not found, and the
  /// response waits until that is as safe as a send.
  bool logs_referrals = false;
  probe_kind probe = probe_kind::none;
};
CAFMQ_WIRE(send_batch)

/// The same without an answer: nothing is promised and nothing reported.
struct send_oneway {
  send_batch batch;
};
CAFMQ_WIRE(send_oneway)

/// A consumer has answered a request: the broker to the producer group, and that to the client.
struct take_reply {
  client_id client;
  broker_name broker;
  byte_block record;
};
CAFMQ_WIRE(take_reply)

} // namespace cafmq
