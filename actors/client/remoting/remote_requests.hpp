#pragma once

#include <caf/expected.hpp>
#include <vector>

#include "actors/client/remoting/remote_calls.hpp"
#include "messages/codec/record.hpp"
#include "messages/consuming.hpp"
#include "messages/groups.hpp"
#include "messages/producing.hpp"
#include "messages/send_receipt.hpp"

namespace cafmq::remote {

// What a broker is asked, as RocketMQ's protocol has it, and what its answers say.

/// Why it has refused; no error where it has not.
caf::error error_in(const remoting::command& answer);

/// `takes_records`: the broker knows `remoting::records_field`.
call call_of(const send_batch& batch, bool takes_records = false);
caf::expected<send_receipt> receipt_in(const remoting::command& answer);

/// `wanted`: what the group subscribes to there. The pull also commits `committed`.
call call_of(const pull_messages& pull, const subscription& wanted,
             queue_offset committed = no_offset);
caf::expected<pulled_messages> pulled_in(const remoting::command& answer);

/// One for each message that has failed.
std::vector<call> calls_of(const return_messages& returned);
/// Sends one of the returned messages whole to the retry topic, for a broker that no longer has it.
call retry_call_of(const return_messages& returned, const record_view& message);

/// All that a client does, since each heartbeat says everything.
struct client_doings {
  client_id client;
  std::vector<join_consumer_group> consumers;
  std::vector<group_name> producers;
};
call heartbeat_of(const client_doings& doings);

call call_of(const group_name& group, const queue_position& commit);
/// Which offset has the group committed there?
call call_of(const group_name& group, const local_queue& queue);
/// no_offset: none.
caf::expected<queue_offset> offset_in(const remoting::command& answer);

/// Locks the queues, or unlocks them.
call call_for_locks(remoting::request_code code, const group_name& group, const client_id& client,
                    const std::vector<local_queue>& queues, const broker_name& broker);
std::vector<local_queue> locks_in(const remoting::command& answer);

std::vector<client_id> members_in(const remoting::command& answer);

} // namespace cafmq::remote
