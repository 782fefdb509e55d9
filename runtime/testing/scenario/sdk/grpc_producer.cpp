#include "actors/gateway/grpc/client_handles.hpp"
#include "runtime/testing/scenario/outbox.hpp"
#include "runtime/testing/scenario/sdk/grpc_channel.hpp"
#include "runtime/testing/scenario/story_message.hpp"

namespace cafmq::scenario::sdk {

namespace {

pb::Settings producer_settings(const sender_role& role) {
  pb::Settings settings;
  settings.set_client_type(pb::PRODUCER);
  settings.mutable_publishing()->add_topics()->set_name(role.topic);
  return settings;
}

/// It repeats a failed send at once with the same message id and a new born time, as often as the
/// settings say. Each attempt is in the history.
class grpc_producer final : public application {
public:
  explicit grpc_producer(process& host)
      : host_(host), role_(std::get<sender_role>(host.parts.role.does)),
        progress_(*host.parts.progress),
        channel_(host, producer_settings(role_), [this] { send_next(); }) {
    if (role_.transactions) channel_.answer_checks([this](const auto& asked) { check(asked); });
  }

  void shut_down(const callback& done) override {
    is_stopping_ = true;
    if (progress_.open == 0) return channel_.terminate(done);
    host_.after(std::chrono::milliseconds{50}, [=, this] { shut_down(done); });
  }

private:
  void send_next() {
    if (progress_.is_done || is_stopping_) return;
    const auto number = progress_.next++;
    progress_.is_done = progress_.next == role_.messages;
    ++progress_.open;
    send(number, 1, host_.parts.clock());
    if (!role_.in_order) host_.after(role_.every, [this] { send_next(); });
  }

  pb::SendMessageRequest request_for(std::int64_t number, wall_time_ms begun) const {
    const auto& name = host_.parts.role.name;
    pb::SendMessageRequest request;
    auto& one = *request.add_messages();
    one.mutable_topic()->set_name(role_.topic);
    const auto content = message_for(name, role_, number);
    one.set_body(content.body);
    auto& own = *one.mutable_system_properties();
    own.set_message_id(id_of(number));
    if (role_.delay.count() > 0)
      gateway::grpc::write(*own.mutable_delivery_timestamp(), begun + role_.delay.count());
    gateway::grpc::write(*own.mutable_born_timestamp(), host_.parts.clock());
    if (role_.transactions) own.set_message_type(pb::TRANSACTION);
    if (role_.tags > 0) own.set_tag(tag_of(role_, number));
    if (role_.priorities > 0)
      own.set_priority(static_cast<std::int32_t>(number % role_.priorities));
    for (const auto key :
         {std::string_view{"number"}, property::deduplication_key, sent_as_property})
      if (const auto value = content.get(key); !value.empty()) {
        auto& added = *one.add_user_properties();
        added.set_key(std::string{key});
        added.set_value(std::string{value});
      }
    if (role_.message_groups == 0) return request;
    const auto group = message_group_of(role_, number);
    host_.parts.lite_topics.empty() ? own.set_message_group(group) : own.set_lite_topic(group);
    return request;
  }

  std::string id_of(std::int64_t number) const {
    return host_.parts.role.name + "-" + std::to_string(role_.reuses_id ? 0 : number);
  }

  /// A repeat has the id and the recall handle of its first copy, and a transaction of its own.
  void take_receipt(std::int64_t number, const pb::SendResultEntry& entry) {
    report(happening::acknowledged, number, {}, entry.offset(),
           role_.sends_per_key > 0 ? entry.message_id() : "");
    if (role_.transactions && !is_forgotten(number))
      decide(entry.message_id(), entry.transaction_id(), end_of(number), {});
    const auto broker = gateway::grpc::broker_in_recall_handle(entry.recall_handle());
    if (!broker || entry.message_id() != id_of(number)) return;
    auto& timer = progress_.timers[number];
    timer.msg_id = entry.message_id();
    timer.queue.broker = *broker;
  }

  void send(std::int64_t number, std::int32_t attempt, wall_time_ms begun) {
    report(happening::sent, number);
    const auto ended = [=, this](const pb::SendMessageResponse& response) {
      if (response.status().code() == pb::OK) {
        take_receipt(number, response.entries(0));
      } else {
        report(happening::in_doubt, number,
               response.has_status() ? response.status().message() : "no response");
        if (attempt < channel_.settings().backoff_policy().max_attempts())
          return send(number, attempt + 1, begun);
      }
      --progress_.open;
      if (role_.in_order) host_.after(role_.every, [this] { send_next(); });
    };
    channel_.ask<pb::SendMessageResponse>("SendMessage", request_for(number, begun), ended);
  }

  /// The SDKs do not repeat a decision that fails.
  void decide(const std::string& message_id, const std::string& transaction_id,
              transaction_state state, const callback& accepted) {
    pb::EndTransactionRequest request;
    request.mutable_topic()->set_name(role_.topic);
    request.set_message_id(message_id);
    request.set_transaction_id(transaction_id);
    request.set_resolution(state == transaction_state::commit ? pb::COMMIT : pb::ROLLBACK);
    channel_.ask<pb::StatusResponse>("EndTransaction", request, [=](const auto& response) {
      if (accepted && response.status().code() == pb::OK) accepted();
    });
  }

  /// Each producer is a service with its own database, which has no row for the messages of others.
  void check(const pb::RecoverOrphanedTransactionCommand& asked) {
    const auto name = sent_name_of(asked.message());
    const auto say = [=, this](std::string_view text) {
      host_.report({{}, happening::said, {}, {}, {}, std::string{text} + name});
    };
    say(checked_text);
    const auto& id = asked.message().system_properties().message_id();
    if (name == message_body(host_.parts.role.name, number_of(name), 0))
      return decide(id, asked.transaction_id(), end_of(number_of(name)), {});
    decide(id, asked.transaction_id(), transaction_state::rollback,
           [=] { say(foreign_rollback_text); });
  }

  /// A receipt names an offset, but no queue.
  void report(happening what, std::int64_t number, const std::string& why = {},
              std::int64_t offset = -1, const std::string& id = {}) const {
    host_.report({.what = what,
                  .who = {},
                  .message = message_body(host_.parts.role.name, number, 0),
                  .place = {.topic = role_.topic, .offset = offset},
                  .text = why,
                  .id = id});
  }

  process& host_;
  const sender_role& role_;
  sender_progress& progress_;
  grpc_channel channel_;
  bool is_stopping_ = false;
};

} // namespace

std::unique_ptr<application> make_grpc_producer(process& host) {
  return std::make_unique<grpc_producer>(host);
}

} // namespace cafmq::scenario::sdk
