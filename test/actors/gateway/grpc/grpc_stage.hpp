#pragma once

#include <doctest/doctest.h>

#include "actors/gateway/grpc/grpc_session_actor.hpp"
#include "actors/gateway/grpc/http2_client.hpp"
#include "actors/gateway/grpc/wire_values.hpp"
#include "messages/admin/topic_changes.hpp"
#include "messages/admin/topic_stats.hpp"
#include "runtime/testing/simulation/simulated_cluster.hpp"

namespace cafmq::test {

namespace pb = gateway::grpc::pb;

/// A name server, and broker "a" with the topic "orders". With replicas, "a" and "a2" have a
/// controller.
struct grpc_cluster : simulation::simulated_cluster {
  explicit grpc_cluster(bool has_replicas = false, std::optional<std::uint64_t> seed = {},
                        const std::vector<std::string>& servers = {"names"})
      : simulated_cluster(seed) {
    for (const auto& name : servers) {
      add_name_server(name);
      REQUIRE_FALSE(start(name));
    }
    config.store = simulation::small_store();
    config.broker_name = "a";
    if (has_replicas) {
      add_controller("controller");
      REQUIRE_FALSE(start("controller"));
      config.broker_role = broker_role_type::sync_master;
      config.min_in_sync_replicas = 1; // a lone replica goes on
      config.broker_id = 1;
    }
    add_and_start("a");
    if (has_replicas) {
      config.broker_id = 2;
      add_and_start("a2");
    }
    create_topic("orders");
  }

  void add_and_start(const std::string& name) {
    add_broker(name, config);
    REQUIRE_FALSE(start(name));
    system.advance(std::chrono::seconds{config.broker_id == 0 ? 1 : 10});
  }

  template <class Reply, class Request>
  Reply ask(Request request, const std::string& at = "a") {
    auto reply = system.await<Reply>(broker(at), std::move(request), std::chrono::seconds{5});
    REQUIRE_MESSAGE(reply, sentence(reply.error()));
    return *reply;
  }

  void create_topic(const std::string& name, const std::string& type = {},
                    const std::string& at = "a") {
    update_topic request;
    request.config.topic.value = name;
    if (!type.empty()) request.config.attributes["message.type"] = type;
    ask<topic_changed>(request, at);
    system.advance(std::chrono::seconds{1});
  }

  std::int64_t stored(const std::string& topic, const std::string& at = "a") {
    std::int64_t result = 0;
    for (const auto& queue : ask<topic_stats>(get_topic_stats{{topic}}, at).queues)
      result += queue.bounds.max.value;
    return result;
  }

  broker_config config;
  std::chrono::milliseconds send_timeout{}; ///< for later connections
};

inline pb::SendMessageRequest send_of(const std::string& body,
                                      const std::string& topic = "orders") {
  pb::SendMessageRequest request;
  auto& message = *request.add_messages();
  message.mutable_topic()->set_name(topic);
  message.mutable_system_properties()->set_message_id("id-" + body);
  message.set_body(body);
  return request;
}

inline pb::SystemProperties& own_of(pb::SendMessageRequest& request) {
  return *request.mutable_messages(0)->mutable_system_properties();
}

/// For 20 s, of group "billing"; it waits for a second.
inline pb::ReceiveMessageRequest receive_of(const std::string& topic = "orders") {
  pb::ReceiveMessageRequest request;
  request.mutable_group()->set_name("billing");
  request.mutable_message_queue()->mutable_topic()->set_name(topic);
  request.set_batch_size(32);
  request.mutable_invisible_duration()->set_seconds(20);
  request.mutable_long_polling_timeout()->set_seconds(1);
  return request;
}

template <class Request>
Request about(const pb::Message& message) {
  Request request;
  request.mutable_group()->set_name("billing");
  *request.mutable_topic() = message.topic();
  const auto& handle = message.system_properties().receipt_handle();
  if constexpr (std::is_same_v<Request, pb::AckMessageRequest>)
    request.add_entries()->set_receipt_handle(handle);
  else
    request.set_receipt_handle(handle);
  return request;
}

inline pb::TelemetryCommand consumer_settings() {
  pb::TelemetryCommand command;
  auto& own = *command.mutable_settings()->mutable_subscription();
  own.mutable_group()->set_name("billing");
  own.add_subscriptions()->mutable_topic()->set_name("orders");
  return command;
}

inline pb::TelemetryCommand producer_settings() {
  pb::TelemetryCommand command;
  command.mutable_settings()->mutable_publishing()->add_topics()->set_name("orders");
  return command;
}

/// A connection to a gRPC session in the name server's process.
class grpc_client {
public:
  using request = google::protobuf::MessageLite;

  explicit grpc_client(grpc_cluster& cluster, local_name_server_handle names = {},
                       std::string refusal = {},
                       const std::shared_ptr<gateway::grpc::client_directory>& port = nullptr)
      : system_(cluster.system), session_(cluster.inside("names", [&] {
          gateway::grpc::session_parts parts{connection.as<gateway::client_connection>(),
                                             names ? names : cluster.name_server("names"),
                                             {0x0A000007, 2, false, "10.0.0.7"},
                                             system_.clock(),
                                             refusal};
          parts.place.send_timeout = cluster.send_timeout;
          if (port) parts.clients = port; // else it is at a name server of its own
          return gateway::grpc::spawn_session(system_.system(), std::move(parts));
        })) {}

  std::int32_t start(const std::string& method, const request& message) {
    const auto id =
      http.start(method, framed(message.SerializeAsString()), headers, method == "Telemetry");
    exchange();
    return id;
  }

  void exchange() {
    for (bool is_busy = true; is_busy;) {
      for (const auto& output : connection.received<gateway::client_output>())
        http.receive(output.frames);
      connection.forget();
      const auto bytes = http.take_output();
      is_busy = !bytes.empty();
      if (is_busy)
        system_.send(session_, gateway::client_input{.frames = {bytes.begin(), bytes.end()},
                                                     .backlog = backlog});
    }
  }

  std::chrono::milliseconds backlog{}; ///< of what it sends

  void stop_server() {
    system_.send(session_, gateway::client_input{{}, {}, true});
    exchange();
  }

  /// Lets time pass until the call has ended, or has so many messages.
  template <class Response>
  std::vector<Response> await(std::int32_t id, std::size_t count = SIZE_MAX) {
    const auto& call = http.calls.at(id);
    const auto is_done = [&] {
      exchange();
      return call.is_closed || call.messages().size() >= count;
    };
    REQUIRE(system_.advance_until(is_done, std::chrono::minutes{2}));
    std::vector<Response> result;
    for (const auto& bytes : call.messages())
      REQUIRE(result.emplace_back().ParseFromString(bytes));
    return result;
  }

  template <class Response = pb::StatusResponse>
  Response call(const std::string& method, const request& message) {
    return await<Response>(start(method, message)).at(0);
  }

  pb::Code code_of(const std::string& method, const request& message) {
    return call(method, message).status().code();
  }

  pb::SendResultEntry send(const pb::SendMessageRequest& message) {
    const auto response = call<pb::SendMessageResponse>("SendMessage", message);
    REQUIRE_MESSAGE(response.status().code() == pb::OK, response.status().message());
    return response.entries(0);
  }

  std::vector<pb::Message> received_by(std::int32_t id) {
    const auto responses = await<pb::ReceiveMessageResponse>(id);
    std::vector<pb::Message> result;
    for (const auto& one : responses)
      if (one.has_message()) result.push_back(one.message());
    const auto& status = responses.at(0).status();
    CHECK_MESSAGE(status.code() == (result.empty() ? pb::MESSAGE_NOT_FOUND : pb::OK),
                  status.message());
    CHECK(responses.back().has_delivery_timestamp());
    return result;
  }

  std::vector<pb::Message> receive(const pb::ReceiveMessageRequest& wanted = receive_of()) {
    return received_by(start("ReceiveMessage", wanted));
  }

  pb::Code ack(const pb::Message& message) {
    return code_of("AckMessage", about<pb::AckMessageRequest>(message));
  }

private:
  simulation::deterministic_system& system_;

public:
  simulation::probe connection = system_.spawn_probe();
  http2_client http;
  http2_client::header_map headers{{"grpc-timeout", "10S"}};

private:
  gateway::client_session session_;
};

} // namespace cafmq::test
