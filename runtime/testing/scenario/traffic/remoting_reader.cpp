#include <map>
#include <utility>

#include "actors/client/remoting/remote_requests.hpp"
#include "actors/gateway/receipt_handle.hpp"
#include "actors/gateway/remoting/pull_translation.hpp"
#include "actors/gateway/remoting/send_translation.hpp"
#include "messages/codec/big_endian.hpp"
#include "messages/codec/message_id.hpp"
#include "messages/master_probe.hpp"
#include "messages/remoting/bodies.hpp"
#include "messages/remoting/frame.hpp"
#include "messages/remoting/native_request.hpp"
#include "messages/remoting/proxy_fields.hpp"
#include "messages/remoting/request_fields.hpp"
#include "runtime/testing/scenario/traffic/protocol_reader.hpp"

namespace cafmq::scenario {

namespace {

/// Reads requests with the functions of a broker, and responses with those of CafMQ's client.
class remoting_reader final : public protocol_reader {
public:
  explicit remoting_reader(connection_log& log) : log_(log) {}

  bool read(bool is_from_program, std::string_view& bytes) override {
    while (bytes.size() >= remoting::frame_prefix_bytes) {
      const auto size =
        std::size_t{4}
        + load_big_endian<std::uint32_t>(reinterpret_cast<const std::uint8_t*>(bytes.data()));
      if (size < remoting::frame_prefix_bytes) return false;
      if (size > bytes.size()) break;
      const auto frame = commands_.read(bytes.substr(0, size));
      if (!frame) return false;
      if (is_from_program && !frame->is_answer()) {
        read_request(*frame);
      } else if (!is_from_program && frame->is_answer()) {
        if (const auto request = open_.extract(frame->opaque)) request.mapped()(*frame);
      }
      bytes.remove_prefix(size);
    }
    return true;
  }

private:
  using command = remoting::command;
  using kind = client_call::kind;

  static std::string field(const command& of, std::string_view name) {
    return std::string{remoting::request_fields{of}.text_or(name, {})};
  }
  static std::int64_t number(const command& of, std::string_view name) {
    return remoting::request_fields{of}.number_or(name, -1);
  }

  void read_request(const command& request) {
    if (const auto* only = request.find(remoting::only_broker_field)) log_.broker = *only;
    switch (static_cast<remoting::request_code>(request.code)) {
      using enum remoting::request_code;
      case send_message:
      case send_message_v2:
      case send_batch_message:
      case send_delayed_batch: return read_send(request);
      case end_transaction: return read_decision(request);
      case recall_message: return read_recall(request);
      case heart_beat: return read_heartbeat(request);
      case pull_message:
      case lite_pull_message: return read_pull(request);
      case pop_message: return read_pop(request);
      case update_consumer_offset:
        add(kind::commit, request).place.offset = number(request, "commitOffset");
        return;
      case query_consumer_offset: return read_locating(request);
      case unregister_client:
        if (request.is_from_cafmq) add(kind::release, request);
        return;
      case lock_queues: return read_locks(kind::lock, request);
      case unlock_queues: return read_locks(kind::release, request);
      case ack_message: return read_settling(kind::acknowledge, request);
      case change_invisible_time: return read_settling(kind::postpone, request);
      case batch_ack_message: return read_batch_ack(request);
      case send_message_back: return read_return(request);
      case native_request: return read_native(request);
      default: return;
    }
  }

  /// With the group and the queue that the usual fields name.
  client_call& add(kind what, const command& request) {
    auto broker = field(request, "bname");
    if (broker.empty() && what == kind::send) broker = field(request, "n");
    return log_.add({.what = what,
                     .group = field(request, "consumerGroup"),
                     .place = {field(request, "topic"), broker.empty() ? log_.broker : broker,
                               static_cast<std::int32_t>(number(request, "queueId"))},
                     .is_from_cafmq = request.is_from_cafmq});
  }

  void read_send(const command& request) {
    if (request.find(probe_field) != nullptr) return;
    // The broker makes up the ids that are missing. These begin with zeros, and are removed.
    unique_key_source made_up{0, 0, 0, 0};
    const auto send = gateway::read_send(request, {.cluster = "drill", .broker = {}}, made_up, 0);
    if (!send) return;
    const auto* batch = std::get_if<local_send>(&send->letter);
    auto& call = add(batch != nullptr ? kind::send : kind::give_back, request);
    if (batch != nullptr) call.place.topic = batch->topic.value;
    call.place.queue = send->sent.queue.value;
    call.messages = messages_in(
      {reinterpret_cast<const char*>(send->drafts.data()), send->drafts.size()}, call.place);
    for (auto& one : call.messages)
      if (one.id.starts_with(std::string(20, '0')) && !request.frame.contains(one.id))
        one.id.clear();
    if (batch == nullptr) {
      call.group = std::get<return_messages>(send->letter).group.value;
      return;
    }
    call.is_transaction = batch->half;
    call.is_oneway = request.is_oneway();
    call.born = send->sent.born_timestamp;
    open_[request.opaque] = [this, &call](const command& response) {
      auto receipt = remote::receipt_in(response);
      if (!receipt) return log_.end(call, receipt.error());
      const auto ids = field(response, "msgId");
      if (const auto first = parse_offset_message_id(ids.substr(0, ids.find(','))))
        receipt->store_port = static_cast<std::uint16_t>(first->port);
      log_.acknowledge(call, *receipt);
    };
  }

  void read_decision(const command& request) {
    auto& call = add(kind::decide, request);
    const auto type = number(request, "commitOrRollback");
    call.decision = type == sys_flag::transaction_commit     ? transaction_state::commit
                    : type == sys_flag::transaction_rollback ? transaction_state::rollback
                                                             : transaction_state::unknown;
    call.messages = {{.id = field(request, "msgId")}, {.id = field(request, "transactionId")}};
  }

  void read_recall(const command& request) {
    auto& call = add(kind::recall, request);
    call.messages = {
      {.id = id_in_recall_handle(field(request, "recallHandle")), .topic = call.place.topic}};
    open_[request.opaque] = [this, &call](const command& response) {
      log_.end(call, remote::error_in(response));
    };
  }

  void read_heartbeat(const command& request) {
    const auto heartbeat = remoting::read_heartbeat(request.body);
    if (!heartbeat) return;
    for (const auto& consumer : heartbeat->consumers)
      for (const auto& one : consumer.subscriptions)
        log_.add({.what = kind::subscribe,
                  .group = consumer.group.value,
                  .wanted = one,
                  .is_broadcast = consumer.model == message_model::broadcasting});
  }

  void read_filter(const command& request, const std::string& expression, const std::string& type) {
    auto& call = add(kind::subscribe, request);
    call.wanted = {{call.place.topic},
                   expression,
                   0,
                   type == "SQL92" ? expression_type::sql92 : expression_type::tag};
  }

  void await_messages(const command& request, client_call& call) {
    open_[request.opaque] = [this, &call](const command& response) {
      if (!remote::error_in(response)) log_.deliver(call, response.body);
    };
  }

  void read_pull(const command& request) {
    const auto pull = gateway::read_pull(request);
    if (!pull) return;
    if (pull->has_filter)
      read_filter(request, field(request, "subscription"), field(request, "expressionType"));
    if (pull->committed != no_offset)
      add(kind::commit, request).place.offset = pull->committed.value;
    auto& call = add(kind::pull, request);
    call.place.offset = pull->letter.from.value;
    await_messages(request, call);
  }

  void read_locating(const command& request) {
    open_[request.opaque] = [this, &call = add(kind::locate, request)](const command& response) {
      call.place.offset = number(response, "offset");
      log_.end(call, client_call::result::succeeded);
    };
  }

  void read_pop(const command& request) {
    read_filter(request, field(request, "exp"), field(request, "expType"));
    auto& call = add(kind::pop, request);
    call.is_ordered = field(request, "order") == "true";
    await_messages(request, call);
  }

  void read_locks(kind what, const command& request) {
    if (const auto locks = remoting::read_locks(request.body))
      for (const auto& queue : locks->queues)
        log_.add({.what = what,
                  .group = locks->group.value,
                  .place = {queue.topic.value, queue.broker.value, queue.id.value}});
  }

  void read_settling(kind what, const command& request) {
    auto& call = add(what, request);
    call.place.offset = number(request, "offset");
    const auto handle = gateway::decode_handle(field(request, "extraInfo"));
    if (handle && !handle->broker.empty()) call.place.broker = handle->broker;
  }

  void read_batch_ack(const command& request) {
    if (const auto lists = remoting::read_batch_ack(request.body))
      for (const auto& list : *lists)
        for (const auto offset : list.offsets) {
          auto& call = add(kind::acknowledge, request);
          call.group = list.group.value;
          call.place = {list.queue.topic.value, call.place.broker, list.queue.id.value,
                        offset.value};
        }
  }

  void read_return(const command& request) {
    auto& call = add(kind::give_back, request);
    call.group = field(request, "group");
    call.messages = {{.position = number(request, "offset")}};
  }

  void read_native(const command& request) {
    if (auto use =
          read_native_request(log_, field(request, remoting::native_type_field), request.body))
      open_[request.opaque] = [take = std::move(use)](const command& response) {
        take(response.body, remoting::error_in_native(response));
      };
  }

  connection_log& log_;
  remoting::command_reader commands_;
  std::map<std::int32_t, std::function<void(const command&)>> open_; ///< by opaque
};

} // namespace

std::unique_ptr<protocol_reader> make_remoting_reader(connection_log& log) {
  return std::make_unique<remoting_reader>(log);
}

} // namespace cafmq::scenario
