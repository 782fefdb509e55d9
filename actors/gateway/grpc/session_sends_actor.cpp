#include <algorithm>
#include <utility>

#include "actors/gateway/grpc/grpc_session_state_actor.hpp"
#include "actors/gateway/grpc/message_translation.hpp"
#include "actors/rules/key_placement.hpp"
#include "actors/rules/queue_layout.hpp"
#include "messages/codec/repeat_records.hpp"
#include "messages/errors.hpp"

namespace cafmq::gateway::grpc {

namespace {

verdict verdict_of_send(send_status status) {
  switch (status) {
    case send_status::send_ok: return {};
    case send_status::flush_disk_timeout:
      return {pb::MASTER_PERSISTENCE_TIMEOUT, "the message is stored, but not yet on disk"};
    case send_status::flush_slave_timeout:
      return {pb::SLAVE_PERSISTENCE_TIMEOUT, "the message is stored, but not yet on a slave"};
    default: return {pb::HA_NOT_AVAILABLE, "the message is stored, but no slave is available"};
  }
}

/// A repeat gets the receipt of its first copy.
void write_receipt(pb::SendMessageResponse& result, const checked_send& send,
                   const session_facts& facts, const send_receipt& receipt,
                   const sent_messages& sent, bool is_half) {
  write(*result.mutable_status(), verdict_of_send(receipt.status));
  stored_message next{{}, receipt.first_offset, receipt.first_position};
  for (std::size_t i = 0; i < send.messages.size(); ++i, ++next.offset.value) {
    const auto& one = receipt.messages.empty() ? next : receipt.messages[i];
    const auto& id = one.first_id.empty() ? send.messages[i].id : one.first_id;
    auto& entry = *result.add_entries();
    *entry.mutable_status() = result.status();
    entry.set_message_id(id);
    if (is_half)
      entry.set_transaction_id(
        encode_half({one.broker.value.empty() ? broker_name{facts.broker} : one.broker, one.offset,
                     one.position}));
    else
      entry.set_transaction_id(id);
    entry.set_offset(one.offset.value);
    entry.set_recall_handle(recall_handle_of(sent, receipt, facts));
  }
}

/// Whether an id that comes again from this client is a retry. The Rust SDK never retries. With it
/// and the C++ SDK, an application can choose an id, and give it to two messages.
bool has_own_ids(const caller& from, const checked_send& send) {
  constexpr std::size_t generated_length = 34;
  const auto is_generated = [](const checked_send::one_message& one) {
    return one.id.size() == generated_length && one.id.starts_with("01");
  };
  return from.language != "RUST"
         && (from.language != "CPP" || std::ranges::all_of(send.messages, is_generated));
}

caf::expected<message_queue> choose_queue(broker_relay& relay, const topic_route& route,
                                          checked_send& send, std::uint32_t& turn) {
  if (!send.message_group.empty()) {
    send.layout = fingerprint_of(queues_for_keys(route));
    send.id_brokers = route.brokers.size() > 1 ? send.layout : 0;
    return queue_of_group(route, send.message_group);
  }
  const auto hash = route.brokers.size() > 1 ? home_hash_of(send.messages.front().properties) : 0;
  auto chosen = queue_for_retries(route, hash, turn++,
                                  [&](const broker_route& one) { return relay.state_of(one); });
  if (!chosen) return chosen.error();
  send.id_brokers = chosen->brokers;
  return std::move(chosen->queue);
}

verdict verdict_of_end(transaction_end end, const transaction_decision& wanted) {
  const auto named = "the transaction of message " + wanted.unique_key;
  const bool commits = wanted.state == transaction_state::commit;
  if (end == (commits ? transaction_end::committed : transaction_end::rolled_back)) return {};
  if (!commits && is_commit_only(wanted.half))
    return {
      pb::PRECONDITION_FAILED,
      named
        + " may belong to another application, so only its sender or an operator can roll it back"};
  switch (end) {
    case transaction_end::committed: return {pb::PRECONDITION_FAILED, named + " is committed"};
    case transaction_end::rolled_back: return {pb::PRECONDITION_FAILED, named + " is rolled back"};
    case transaction_end::parked:
      return {pb::PRECONDITION_FAILED, named + " was open for too long; an operator must decide"};
    default: return {pb::INVALID_TRANSACTION_ID, named + " is not open"};
  }
}

void ask_producer(pointer self, stream_id telemetry, const relay_attempt& attempt,
                  const check_transactions& check) {
  std::size_t next = 0;
  for_each_record(check.records.span(), [&](const record_view& record) {
    const auto index = next++;
    const topic_name topic{std::string{record.topic}};
    // A remoting producer may use the same name as its group for other topics.
    if (index >= check.halves.size() || producer_group_of(topic) != check.group
        || !attempt.port().permits(attempt.who(), decide_transaction{topic})
        || unsent_bytes(self, telemetry) > unsent_bytes_max / 4)
      return;
    pb::TelemetryCommand command;
    auto& recover = *command.mutable_recover_orphaned_transaction_command();
    write(*command.mutable_status(), {});
    write(*recover.mutable_message(), record);
    recover.set_transaction_id(encode_half({check.broker, check.halves[index], record.position}));
    write_to(self, telemetry, command);
  });
}

/// A gzip stream ends with its unpacked size (RFC 1952, 2.3.1). That may be false.
std::size_t announced_bytes(const checked_send& send) {
  auto result = send.bytes;
  for (const auto& one : send.messages)
    if (one.is_packed && one.body.size() > 4 && one.body.front() == '\x1f')
      for (std::size_t i = 0; i < 4; ++i)
        result += std::size_t{static_cast<std::uint8_t>(one.body[one.body.size() - 4 + i])}
                  << (8 * i);
  return std::min(result, message_bytes_max);
}

/// False: the attempt has ended.
bool unpack_if_permitted(pointer self, const call& to, const relay_attempt& attempt,
                         checked_send& send) {
  if (std::ranges::none_of(send.messages, &checked_send::one_message::is_packed)) return true;
  local_send batch;
  batch.topic = send.topic;
  if (const auto why = attempt.port().authorize(attempt.who(), batch)) {
    attempt(why);
    return false;
  }
  auto& session = self->state;
  const verdict busy{pb::TOO_MANY_REQUESTS, "too many bytes are in flight; try again"};
  auto found = busy;
  if (session.open_bytes <= 2 * message_bytes_max
      && to.memory->try_resize(2 * announced_bytes(send)))
    found = unpack(send);
  if (found.is_ok() && !to.memory->try_resize(2 * send.bytes)) found = busy; // with its records
  if (!found.is_ok()) {
    send.messages.clear();
    if (attempt.succeed()) respond(self, to, found);
    return false;
  }
  session.open_bytes += send.bytes - std::exchange(session.open_calls[to.stream], send.bytes);
  return true;
}

} // namespace

void take_send(pointer self, const call& to, pb::SendMessageRequest& request) {
  const auto send = std::make_shared<checked_send>();
  if (const auto found = read_send(request, self->state.parts->place.host, *send); !found.is_ok())
    return respond(self, to, found);
  if (send->born <= 0) // else a transaction would count as too old to be checked
    send->born = self->state.parts->clock();
  auto wanted = request_for(self, to, send->topic, replica_use::master);
  wanted.bytes = send->bytes;
  wanted.choose = [=, permit = send_admission::permit{}](
                    const topic_route& route) mutable -> caf::expected<message_queue> {
    auto& turn = self->state.send_turn;
    if (!turn) turn = self->state.parts->clients->next_turn();
    auto queue = choose_queue(*self->state.relay, route, *send, *turn);
    if (!queue || permit || !self->state.admission.is_on()) return queue;
    permit = self->state.admission.admit(queue->broker.value, self->clock().now());
    if (!permit) return overload_error();
    return queue;
  };
  wanted.run = [=](const relay_attempt& attempt) {
    if (!unpack_if_permitted(self, to, attempt, *send)) return;
    auto prepared = prepare(*send, attempt.queue().id, attempt.facts(), self->state.parts->clock());
    if (!prepared) return attempt(prepared.error());
    auto& batch = std::get<local_send>(prepared->letter);
    batch.layout = send->layout;
    batch.deadline = to.deadline;
    if (has_own_ids(*to.from, *send)) batch.sender_code = sender_code_of(to.from->client.value);
    batch.id_brokers = send->id_brokers;
    const bool is_half = batch.half;
    if (is_half) {
      batch.sender = to.from->client.value;
      batch.application = application_of(*to.from);
    }
    attempt.send(std::move(*prepared), [=](const send_receipt& receipt, const sent_messages& sent) {
      if (!attempt.succeed()) return;
      on_stack<pb::SendMessageResponse> response;
      write_receipt(*response, *send, attempt.facts(), receipt, sent, is_half);
      respond(self, to, *response);
      ensure_producer(self, to, attempt.who(), send->topic, is_half);
    });
  };
  self->state.relay->submit(std::move(wanted));
}

void take_decision(pointer self, const call& to, pb::EndTransactionRequest& request) {
  if (const auto found = check_topic(request.topic()); !found.is_ok())
    return respond(self, to, found);
  const auto place = decode_half(request.transaction_id());
  if (!place)
    return respond(
      self, to, {pb::INVALID_TRANSACTION_ID, "the transaction id was not issued by this server"});
  if (request.resolution() != pb::COMMIT && request.resolution() != pb::ROLLBACK)
    return respond(self, to, {pb::BAD_REQUEST, "the resolution must be COMMIT or ROLLBACK"});
  const topic_name topic{request.topic().name()};
  const transaction_decision decision{
    request.message_id(), place->offset,
    request.resolution() == pb::COMMIT ? transaction_state::commit : transaction_state::rollback};
  auto wanted = request_for(self, to, topic, replica_use::master, place->broker);
  wanted.waits_if_busy = true;
  wanted.run = [=](const relay_attempt& attempt) {
    const auto answer = [=](const transactions_ended& done) {
      const auto end = done.ends.empty() ? transaction_end::gone : done.ends.front();
      if (end == transaction_end::open)
        return attempt(make_error(errc::system_busy, "another decision is being carried out"));
      if (attempt.succeed()) respond(self, to, verdict_of_end(end, decision));
    };
    attempt.end_transaction(topic, producer_group_of(topic), decision, place->origin, answer);
  };
  self->state.relay->submit(std::move(wanted));
}

void take_recall(pointer self, const call& to, pb::RecallMessageRequest& request) {
  if (const auto found = check_topic(request.topic()); !found.is_ok())
    return respond(self, to, found);
  const auto broker = broker_in_recall_handle(request.recall_handle());
  if (!broker) return respond(self, to, {pb::BAD_REQUEST, "the recall handle is malformed"});
  const topic_name topic{request.topic().name()};
  auto wanted = request_for(self, to, topic, replica_use::master, *broker);
  wanted.run = [=, handle = request.recall_handle()](const relay_attempt& attempt) {
    const auto recall = prepare_recall(topic.value, handle, attempt.facts());
    if (!recall) return attempt(recall.error());
    attempt.recall(*recall, [=, id = recall->unique_key](const message_recalled&) {
      pb::RecallMessageResponse response;
      write(*response.mutable_status(), {});
      response.set_message_id(id);
      if (attempt.succeed()) respond(self, to, response);
    });
  };
  self->state.relay->submit(std::move(wanted));
}

/// The broker asks again if the producer does not respond.
void pass_check(pointer self, const check_transactions& check) {
  auto& session = self->state;
  const member_key* key = nullptr;
  topic_name topic;
  for (const auto& [one, known] : session.members) {
    const auto joined = known.joined.lower_bound({check.group.value});
    if (one.client != check.client || !is_open(self, known.telemetry)
        || joined == known.joined.end() || producer_group_of(*joined) != check.group)
      continue;
    key = &one;
    topic = *joined;
  }
  if (key == nullptr) return;
  const auto& asked = session.members.at(*key);
  auto wanted = request_for(self, own_call(self, asked), topic, replica_use::master, check.broker);
  wanted.from = asked.telemetry_from; // who reads the stream
  wanted.failed = [=, telemetry = asked.telemetry](const caf::error& why) {
    if (code_of(why) == errc::no_permission)
      finish(self, telemetry, call_status::permission_denied, sentence(why));
  };
  wanted.run = [=, telemetry = asked.telemetry](const relay_attempt& attempt) {
    if (attempt.succeed()) ask_producer(self, telemetry, attempt, check);
  };
  session.relay->submit(std::move(wanted));
}

} // namespace cafmq::gateway::grpc
