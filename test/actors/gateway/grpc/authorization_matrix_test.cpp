// Every gRPC method, from every kind of client. A method without a row fails the test.

#include <caf/event_based_actor.hpp>
#include <doctest/doctest.h>
#include <set>

#include "actors/gateway/grpc/call_headers.hpp"
#include "actors/gateway/grpc/client_handles.hpp"
#include "actors/gateway/grpc/grpc_stage.hpp"
#include "actors/security/shared_rules.hpp"
#include "messages/admin/open_transactions.hpp"
#include "messages/admin/users.hpp"
#include "messages/broker_lookup.hpp"
#include "messages/codec/base64.hpp"

namespace grpc_authorization_matrix_test {

using namespace cafmq;
using namespace cafmq::test;

namespace {

using permissions = std::vector<access_entry>;

/// An actor that passes on to `target` what `own` does not handle.
caf::actor in_front_of(simulation::deterministic_system& system, const caf::actor& target,
                       const caf::message_handler& own) {
  return system.spawn([=](caf::event_based_actor* self) -> caf::behavior {
    self->set_default_handler([=](caf::scheduled_actor*, caf::message_view& what) {
      auto& element = *self->current_mailbox_element();
      const auto id = element.mid;
      element.mid.mark_as_answered();
      target->enqueue(element.sender, id, what.move_content_to_message(), nullptr);
      return caf::result<caf::message>{caf::delegated<caf::message>{}};
    });
    return own;
  });
}

/// The simulated broker has no users, so these are given out in its place.
struct cluster_with_users : grpc_cluster {
  explicit cluster_with_users(const permissions& needs) {
    rules.users["super"] = {.secret = "s", .is_super = true};
    rules.users["disabled"] = {.secret = "s", .is_super = true, .is_enabled = false};
    rules.users["wrong-secret"] = {.secret = "other", .is_super = true};
    rules.users["unprivileged"] = {.secret = "s"};
    rules.users["permitted"] = {.secret = "s", .entries = needs};
    for (std::size_t i = 0; i < needs.size(); ++i)
      rules.users["without-" + std::to_string(i)] = {
        .secret = "s",
        .entries = {{"*", may_all}, {needs[i].resource, needs[i].actions, {}, false}}};
  }

  void sign_as(const std::string& user, const std::string& secret = "s") {
    client.headers["x-mq-date-time"] = "20240101T000000Z";
    client.headers["authorization"] = "MQv2-HMAC-SHA1 Credential=" + user + ", Signature="
                                      + gateway::grpc::signature_of("20240101T000000Z", secret);
  }

  /// As a broker does, before it confirms a change.
  void await_leases() { system.advance(gateway::rules_lease); }

  access_list rules;
  int fetches = 0;
  gateway::shared_rules shared;
  caf::actor front = in_front_of(
    system, caf::actor_cast<caf::actor>(broker("a")), {[this](const get_access_rules& wanted) {
      ++fetches;
      return gateway::share_rules(wanted, std::make_shared<access_list>(rules), shared);
    }});
  caf::actor names =
    in_front_of(system, caf::actor_cast<caf::actor>(name_server("names")),
                {[this](const find_registered_broker&) {
                  return responsible_brokers{{caf::actor_cast<broker_handle>(front)}};
                }});
  grpc_client client{*this, caf::actor_cast<local_name_server_handle>(names)};
};

struct row {
  template <class Request>
  row(std::string name, const Request& message, permissions all)
      : method(std::move(name)), request(std::make_shared<Request>(message)),
        needs(std::move(all)) {}

  std::string method;
  std::shared_ptr<grpc_client::request> request;
  permissions needs; ///< all of them; none: any user may
};

std::vector<row> rows() {
  const permissions producing{{"Topic:orders", may_publish}};
  const permissions consuming{{"Topic:orders", may_subscribe}, {"Group:billing", may_subscribe}};
  pb::Message popped;
  popped.mutable_topic()->set_name("orders");
  popped.mutable_system_properties()->set_receipt_handle("0 0 1 0 0 0 0 a");
  pb::QueryRouteRequest route;
  *route.mutable_topic() = popped.topic();
  route.mutable_endpoints()->add_addresses();
  pb::QueryAssignmentRequest assignment;
  *assignment.mutable_topic() = popped.topic();
  assignment.mutable_group()->set_name("billing");
  assignment.mutable_endpoints()->add_addresses();
  pb::EndTransactionRequest decision;
  *decision.mutable_topic() = popped.topic();
  decision.set_transaction_id("0 0 a");
  decision.set_resolution(pb::COMMIT);
  pb::RecallMessageRequest recall;
  *recall.mutable_topic() = popped.topic();
  recall.set_recall_handle(base64_url("v1 orders a 1 key"));
  pb::SyncLiteSubscriptionRequest lite;
  *lite.mutable_topic() = popped.topic();
  lite.mutable_group()->set_name("billing");
  return {{"QueryRoute", route, {{"Topic:orders", may_publish | may_subscribe | may_get}}},
          {"QueryAssignment", assignment, consuming},
          {"SendMessage", send_of("x"), producing},
          {"EndTransaction", decision, producing},
          {"RecallMessage", recall, producing},
          {"ReceiveMessage", receive_of(), consuming},
          {"AckMessage", about<pb::AckMessageRequest>(popped), consuming},
          {"ChangeInvisibleDuration", about<pb::ChangeInvisibleDurationRequest>(popped), consuming},
          {"ForwardMessageToDeadLetterQueue",
           about<pb::ForwardMessageToDeadLetterQueueRequest>(popped), consuming},
          {"SyncLiteSubscription", lite, consuming},
          {"Telemetry", consumer_settings(), consuming},
          {"Telemetry", producer_settings(), {}}, // each transaction check needs PUB
          {"Heartbeat", pb::Status{}, consuming},
          {"NotifyClientTermination", pb::Status{}, {consuming.back()}}};
}

bool is_refused(cluster_with_users& stage, const std::string& user, const row& what) {
  auto& client = stage.client;
  const auto rules = stage.rules; // being a member must give no permission
  stage.rules.users[user] = rules.users.at("super");
  stage.await_leases();
  stage.sign_as(user);
  client.await<pb::StatusResponse>(client.start("Telemetry", consumer_settings()), 1);
  stage.rules = rules;
  stage.await_leases();
  const auto id = client.start(what.method, *what.request);
  const auto responses = client.await<pb::StatusResponse>(id, 1);
  if (responses.empty()) return client.http.calls.at(id).status() == 7;
  return responses.front().status().code() == pb::UNAUTHORIZED;
}

} // namespace

TEST_CASE("authorization: each gRPC method, from each kind of client") {
  const auto served = gateway::grpc::served_methods();
  std::set<std::string> without_row{served.begin(), served.end()};
  for (const auto& one : rows()) {
    without_row.erase(one.method);
    cluster_with_users stage{one.needs};
    std::map<std::string, bool> refused{{"", true}, {"unknown", true}};
    for (const auto& user : stage.rules.users)
      refused[user.first] = user.first != "permitted" && user.first != "super";
    refused["unprivileged"] = !one.needs.empty();
    for (const auto& user : refused)
      CHECK_MESSAGE(is_refused(stage, user.first, one) == user.second, one.method, " as ",
                    user.first);
  }
  for (const auto& method : without_row)
    FAIL_CHECK("method ", method, " has no row");
}

TEST_CASE("authorization: a change of a user applies to the next gRPC call") {
  cluster_with_users stage{{{"Topic:orders", may_publish}}};
  stage.sign_as("permitted");
  stage.client.send(send_of("x"));
  stage.rules.users.erase("permitted");
  stage.await_leases();
  CHECK(stage.client.code_of("SendMessage", send_of("y")) == pb::UNAUTHORIZED);
  CHECK(stage.stored("orders") == 1);
}

TEST_CASE("authorization: gRPC calls share a lease on the users") {
  cluster_with_users stage{{}};
  stage.sign_as("super");
  stage.client.send(send_of("first"));
  const auto before = stage.fetches;
  for (int i = 0; i < 50; ++i) {
    stage.system.advance(gateway::rules_lease / 25);
    stage.client.send(send_of(std::to_string(i)));
  }
  CHECK(stage.stored("orders") == 51);
  CHECK(stage.fetches - before < 10);
}

TEST_CASE("authorization: gRPC acknowledgements that arrive together each get their own result") {
  cluster_with_users stage{{}};
  auto& client = stage.client;
  stage.sign_as("super");
  std::vector<pb::Message> got;
  for (const auto* body : {"0", "1", "2", "3", "4", "5"}) {
    client.send(send_of(body));
    got.push_back(client.receive().at(0));
  }
  auto& handle = *got[3].mutable_system_properties()->mutable_receipt_handle();
  auto forged = *gateway::grpc::decode_delivery(handle, {"orders"});
  SUBCASE("another delivery") { forged.receipt.delivery += 1; }
  SUBCASE("no such queue") { forged.receipt.queue.id = {999}; }
  handle = encode_delivery(forged);
  std::vector<std::int32_t> calls;
  for (const auto& one : got) {
    stage.sign_as(one.body() == "5" ? "unprivileged" : "super");
    calls.push_back(client.http.start("AckMessage",
                                      framed(about<pb::AckMessageRequest>(one).SerializeAsString()),
                                      client.headers, false));
  }
  const std::array expected{pb::OK, pb::OK,          pb::OK, pb::INVALID_RECEIPT_HANDLE,
                            pb::OK, pb::UNAUTHORIZED};
  for (std::size_t i = 0; i < calls.size(); ++i)
    CHECK(client.await<pb::StatusResponse>(calls[i]).at(0).status().code() == expected.at(i));
  stage.system.advance(std::chrono::minutes{2});
  stage.sign_as("super");
  std::set<std::string> again;
  for (auto some = client.receive(); !some.empty(); some = client.receive())
    for (const auto& one : some)
      again.insert(one.body());
  CHECK(again == std::set<std::string>{"3", "5"});
}

TEST_CASE("authorization: a gRPC producer is asked only about transactions of its own topics") {
  cluster_with_users stage{{}};
  stage.sign_as("super");
  auto half = send_of("private");
  own_of(half).set_message_type(pb::TRANSACTION);
  stage.client.send(half);
  stage.sign_as("unprivileged");
  const auto stream = stage.client.start("Telemetry", producer_settings());
  stage.system.advance(std::chrono::seconds{100});
  CHECK(stage.ask<open_transactions>(list_transactions{}).transactions.at(0).checks == 0);
  stage.sign_as("super"); // on the same connection, with the same client id
  CHECK(stage.client
          .await<pb::TelemetryCommand>(stage.client.start("Telemetry", producer_settings()), 2)
          .size()
        == 2);
  CHECK(stage.client.await<pb::TelemetryCommand>(stream, 1).size() == 1);
}

TEST_CASE("authorization: a gRPC receive that waits gives a revoked user nothing") {
  for (const bool is_deleted : {true, false}) {
    cluster_with_users stage{{{"*", may_subscribe}}};
    stage.sign_as("permitted");
    const auto waiting = stage.client.start("ReceiveMessage", receive_of());
    stage.system.advance(std::chrono::milliseconds{300});
    stage.rules.users.at("permitted").entries.clear();
    if (is_deleted) stage.rules.users.erase("permitted");
    stage.sign_as("super");
    stage.client.send(send_of("x"));
    CHECK(stage.client.await<pb::StatusResponse>(waiting).at(0).status().code()
          == pb::UNAUTHORIZED);
    CHECK(stage.client.receive().at(0).system_properties().delivery_attempt() == 1);
  }
}

TEST_CASE("authorization: no refused gRPC call disturbs the client whose id it uses") {
  cluster_with_users stage{{}};
  auto& client = stage.client;
  stage.sign_as("super");
  client.send(send_of("x"));
  auto wanted = receive_of();
  wanted.set_auto_renew(true);
  wanted.set_attempt_id("first");
  const auto got = client.receive(wanted).at(0);
  auto calls = rows();
  calls.emplace_back("ReceiveMessage", wanted, permissions{});
  calls.emplace_back("AckMessage", about<pb::AckMessageRequest>(got), permissions{});
  for (const auto& one : calls) {
    for (const std::string user : {"super", "unprivileged"}) {
      stage.sign_as(user, user == "super" ? "guessed" : "s");
      client.await<pb::StatusResponse>(client.start(one.method, *one.request), 1);
    }
    stage.system.advance(std::chrono::seconds{35});
    stage.sign_as("super");
    REQUIRE_MESSAGE(client.receive().empty(), one.method);
  }
  CHECK(client.ack(got) == pb::OK);
}

TEST_CASE("authorization: a stranger's gzip body is not unpacked, and its settings are refused") {
  cluster_with_users stage{{}};
  auto packed = send_of("not gzip");
  own_of(packed).set_body_encoding(pb::GZIP);
  pb::TelemetryCommand without_topics;
  without_topics.mutable_settings()->mutable_publishing();
  CHECK(is_refused(stage, "", {"Telemetry", without_topics, {}}));
  CHECK_FALSE(is_refused(stage, "unprivileged", {"Telemetry", without_topics, {}}));
  CHECK(stage.client.code_of("SendMessage", packed) == pb::UNAUTHORIZED);
  stage.sign_as("super");
  CHECK(stage.client.code_of("SendMessage", packed) == pb::MESSAGE_CORRUPTED);
}

} // namespace grpc_authorization_matrix_test
