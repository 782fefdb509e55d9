#include <algorithm>

#include "actors/gateway/grpc/client_handles.hpp"
#include "actors/rules/client_traits.hpp"
#include "messages/lite.hpp"
#include "messages/names.hpp"
#include "runtime/testing/scenario/sdk/grpc_channel.hpp"
#include "runtime/testing/scenario/sdk/pop_protocol.hpp"
#include "runtime/testing/scenario/story_message.hpp"

namespace cafmq::scenario::sdk {

namespace {

using namespace std::chrono_literals;
using gateway::grpc::duration_of;
using std::chrono::milliseconds;

/// A push consumer, or with `pops` a simple consumer.
class grpc_pops final : public pop_protocol {
public:
  grpc_pops(process& host, const callback& started)
      : host_(host), role_(std::get<member_role>(host.parts.role.does)),
        channel_(host, own_settings(), [=, this] {
          if (is_lite()) sync_lite_topics();
          started();
        }) {}

  void find_sources(const std::function<void(const std::set<pop_source>&)>& done) override {
    const auto query = [this](auto request) {
      request.mutable_topic()->set_name(role_.topic);
      request.mutable_endpoints()->add_addresses()->set_host("proxy");
      return request;
    };
    const auto assigned = [=, this](const pb::QueryAssignmentResponse& response) {
      std::set<pop_source> all;
      for (const auto& one : response.assignments())
        all.emplace(role_.topic, one.message_queue().broker().name());
      if (!all.empty()) done(all);
    };
    const auto routed = [=, this](const pb::QueryRouteResponse& response) {
      std::set<pop_source> all;
      for (const auto& one : response.message_queues())
        if ((one.permission() == pb::READ || one.permission() == pb::READ_WRITE)
            && (all.empty() || !is_lite()))
          all.emplace(role_.topic, one.broker().name());
      if (!all.empty()) done(all);
    };
    if (is_push())
      channel_.ask<pb::QueryAssignmentResponse>(
        "QueryAssignment", query(named<pb::QueryAssignmentRequest>()), assigned);
    else
      channel_.ask<pb::QueryRouteResponse>("QueryRoute", query(pb::QueryRouteRequest{}), routed);
  }

  void receive(const pop_source& from, const std::string& attempt_id,
               const on_receive& done) override {
    const auto& told = channel_.settings().subscription();
    const auto wait = is_push() ? duration_of(told.long_polling_timeout()) : 1000ms;
    pb::ReceiveMessageRequest request;
    request.mutable_group()->set_name(role_.group);
    request.mutable_message_queue()->mutable_topic()->set_name(from.first);
    request.mutable_message_queue()->mutable_broker()->set_name(from.second);
    write_filter(*request.mutable_filter_expression());
    request.set_batch_size(is_push() ? told.receive_batch_size() : 8);
    request.set_auto_renew(is_push());
    gateway::grpc::write(*request.mutable_long_polling_timeout(), wait);
    if (is_push())
      request.set_attempt_id(attempt_id);
    else
      gateway::grpc::write(*request.mutable_invisible_duration(),
                           std::chrono::ceil<milliseconds>(role_.pops));
    const auto ended = [=, this](call_end end, const std::vector<std::string>& responses) {
      std::vector<delivery> all;
      pb::ReceiveMessageResponse one;
      for (const auto& bytes : responses) {
        if (!one.ParseFromString(bytes)
            || (one.has_status() && one.status().code() != pb::OK
                && one.status().code() != pb::MESSAGE_NOT_FOUND))
          return done(call_end::failed, {});
        // An SDK has no listener for another topic.
        if (one.has_message() && one.message().topic().name() == role_.topic)
          all.push_back(delivery_of(one.message()));
      }
      done(end, all);
    };
    channel_.call("ReceiveMessage", request, wait + request_timeout, ended);
  }

  void settle(const delivery& what, pop_outcome outcome, milliseconds after,
              const on_settle& done) override {
    const auto ended = [=, this](const pb::StatusResponse& response) {
      done(settling_of(response.status()), what.handle);
    };
    if (outcome == pop_outcome::done) {
      auto request = named<pb::AckMessageRequest>();
      request.add_entries()->set_receipt_handle(what.handle);
      return channel_.ask<pb::StatusResponse>("AckMessage", request, ended);
    }
    if (outcome == pop_outcome::hopeless) {
      auto request = named<pb::ForwardMessageToDeadLetterQueueRequest>();
      request.set_receipt_handle(what.handle);
      // Only OK ends this call, and it does not say that the message is a dead letter.
      return channel_.ask<pb::StatusResponse>(
        "ForwardMessageToDeadLetterQueue", request, [=](const pb::StatusResponse& response) {
          done(response.status().code() == pb::OK ? settling::ended : settling::failed,
               what.handle);
        });
    }
    auto request = named<pb::ChangeInvisibleDurationRequest>();
    request.set_receipt_handle(what.handle);
    gateway::grpc::write(*request.mutable_invisible_duration(), after);
    channel_.ask<pb::ChangeInvisibleDurationResponse>(
      "ChangeInvisibleDuration", request, [=, this](const auto& response) {
        const auto& handle = response.receipt_handle();
        done(settling_of(response.status()), handle.empty() ? what.handle : handle);
      });
  }

  void leave(const callback& done) override { channel_.terminate(done); }

  milliseconds backoff(std::int32_t attempt) const override {
    const auto& steps = channel_.settings().backoff_policy().customized_backoff().next();
    if (!is_push() || steps.empty()) return failure_pause;
    return duration_of(steps[std::clamp(attempt, 1, steps.size()) - 1]);
  }

  bool is_last_attempt(std::int32_t attempt) const override {
    const auto& policy = channel_.settings().backoff_policy();
    return attempt >= policy.max_attempts()
           || (follows(&grpc_traits::needs_exponential_backoff)
               && !policy.has_exponential_backoff());
  }

private:
  bool is_push() const { return role_.pops == 0s; }
  bool is_lite() const { return !host_.parts.lite_topics.empty(); }

  void write_filter(pb::FilterExpression& to) const {
    to.set_expression(scenario::subscription_of(role_).expression);
    if (!role_.filter.empty()) to.set_type(pb::SQL);
  }

  bool follows(bool grpc_traits::*column) const {
    return std::ranges::any_of(grpc_clients(), [&](const grpc_traits& row) {
      return row.name == host_.parts.role.imitates && row.*column;
    });
  }

  settling settling_of(const pb::Status& status) const {
    if (status.code() == pb::OK) return settling::confirmed;
    if (follows(&grpc_traits::repeats_invalid_handle)) return settling::failed;
    return status.code() == pb::INVALID_RECEIPT_HANDLE ? settling::ended : settling::failed;
  }

  template <class Request>
  Request named() const {
    Request request;
    request.mutable_group()->set_name(role_.group);
    request.mutable_topic()->set_name(role_.topic);
    return request;
  }

  pb::Settings own_settings() const {
    pb::Settings settings;
    if (is_lite())
      settings.set_client_type(is_push() ? pb::LITE_PUSH_CONSUMER : pb::LITE_SIMPLE_CONSUMER);
    else
      settings.set_client_type(is_push() ? pb::PUSH_CONSUMER : pb::SIMPLE_CONSUMER);
    auto& own = *settings.mutable_subscription();
    own.mutable_group()->set_name(role_.group);
    auto& entry = *own.add_subscriptions();
    entry.mutable_topic()->set_name(role_.topic);
    write_filter(*entry.mutable_expression());
    return settings;
  }

  void sync_lite_topics() {
    auto request = named<pb::SyncLiteSubscriptionRequest>();
    request.set_action(pb::COMPLETE_ADD);
    for (const auto& name : host_.parts.lite_topics)
      request.add_lite_topic_set(name);
    channel_.ask<pb::StatusResponse>("SyncLiteSubscription", request, [](const auto&) {});
    host_.after(30s, [this] { sync_lite_topics(); });
  }

  /// The handle is read only for the history, which needs the broker name.
  delivery delivery_of(const pb::Message& received) const {
    const auto& own = received.system_properties();
    std::string_view handle = own.receipt_handle();
    topic_name topic{role_.topic};
    if (constexpr std::string_view prefix = "retry "; handle.starts_with(prefix)) {
      handle.remove_prefix(prefix.size());
      topic = retry_topic_of({role_.group});
    }
    const auto place = gateway::grpc::decode_delivery(handle, topic);
    return {sent_name_of(received),
            is_lite() ? own.lite_topic() : own.message_group(),
            {topic.value, place ? place->broker.value : "", own.queue_id(), own.queue_offset()},
            own.delivery_attempt(),
            own.receipt_handle()};
  }

  process& host_;
  const member_role& role_;
  grpc_channel channel_;
};

} // namespace

std::unique_ptr<pop_protocol> make_grpc_pops(process& host, const callback& started) {
  return std::make_unique<grpc_pops>(host, started);
}

} // namespace cafmq::scenario::sdk
