#include <doctest/doctest.h>

#include "actors/gateway/grpc/grpc_stage.hpp"
#include "messages/admin/group_changes.hpp"
#include "messages/admin/group_description.hpp"
#include "messages/admin/message_queries.hpp"
#include "messages/admin/promotion.hpp"
#include "messages/codec/java_hash.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/record.hpp"
#include "messages/consuming.hpp"
#include "messages/local_group_update.hpp"
#include "messages/send_receipt.hpp"

namespace grpc_session_actor_test {

using namespace cafmq;
using namespace cafmq::test;
using namespace std::chrono_literals;

namespace {

struct stage : grpc_cluster {
  using grpc_cluster::grpc_cluster;

  void set_group(bool is_orderly, std::int32_t retries) {
    local_group_update change{{{"billing"}}};
    change.settings.emplace().consume_orderly = is_orderly;
    change.settings->retry_times_max = retries;
    ask<group_updated>(change);
  }

  std::size_t members(const std::string& at = "a") {
    system.advance(100ms);
    return ask<group_description>(describe_group{{"billing"}}, at).members.size();
  }

  pb::Code end(const pb::SendResultEntry& half, pb::TransactionResolution how) {
    pb::EndTransactionRequest request;
    request.mutable_topic()->set_name("orders");
    request.set_message_id(half.message_id());
    request.set_transaction_id(half.transaction_id());
    request.set_resolution(how);
    return client.code_of("EndTransaction", request);
  }

  grpc_client client{*this};
  const pb::Status nothing{}; ///< a request without fields
};

pb::SendMessageRequest half_of(const std::string& body) {
  auto request = send_of(body);
  own_of(request).set_message_type(pb::TRANSACTION);
  return request;
}

pb::SendMessageRequest in_group(const std::string& body) {
  auto request = send_of(body);
  own_of(request).set_message_group("customer");
  return request;
}

pb::ReceiveMessageRequest push_receive() {
  auto request = receive_of();
  request.set_auto_renew(true);
  request.clear_invisible_duration();
  return request;
}

std::string bodies(const std::vector<pb::Message>& messages) {
  std::string result;
  for (const auto& one : messages)
    result += one.body();
  return result;
}

} // namespace

TEST_CASE_FIXTURE(stage, "grpc_session: a route names the client's own endpoints and the type") {
  create_topic("ordered", "FIFO");
  pb::QueryRouteRequest query;
  query.mutable_topic()->set_name("ordered");
  CHECK(client.code_of("QueryRoute", query) == pb::ILLEGAL_ACCESS_POINT);
  query.mutable_endpoints()->add_addresses()->set_host("outside.example");
  const auto route = client.call<pb::QueryRouteResponse>("QueryRoute", query);
  REQUIRE(route.message_queues_size() == 4);
  CHECK(route.message_queues(3).broker().endpoints().addresses(0).host() == "outside.example");
  CHECK(route.message_queues(3).permission() == pb::READ_WRITE);
  CHECK(route.message_queues(3).accept_message_types(0) == pb::FIFO);
  query.mutable_topic()->set_name("later");
  CHECK(client.code_of("QueryRoute", query) == pb::TOPIC_NOT_FOUND);
  create_topic("later");
  CHECK(client.code_of("QueryRoute", query) == pb::OK);
  ask<topic_deleted>(delete_topic{{"later"}});
  CHECK(client.code_of("QueryRoute", query) == pb::TOPIC_NOT_FOUND);
}

TEST_CASE_FIXTURE(stage, "grpc_session: a message keeps its properties, until it is acknowledged") {
  auto request = in_group("x");
  own_of(request).set_tag("paid");
  own_of(request).add_keys("k1");
  own_of(request).add_keys("k2");
  own_of(request).mutable_born_timestamp()->set_seconds(77);
  request.mutable_messages(0)->add_user_properties()->set_key("region");
  request.mutable_messages(0)->mutable_user_properties(0)->set_value("north");
  CHECK(client.send(request).message_id() == "id-x");
  const auto found = ask<found_messages>(query_messages{{"orders"}, "k2"});
  const auto record = check_record(found.records.span()).record;
  CHECK(find_property(record.properties, "UNIQ_KEY") == "id-x");
  CHECK(find_property(record.properties, "__SHARDINGKEY") == "customer");
  const auto first = client.receive().at(0);
  const auto& own = first.system_properties();
  CHECK(own.tag() + own.keys(1) + own.message_group() + own.born_host()
        == "paidk2customer10.0.0.7");
  CHECK(own.born_timestamp().seconds() == 77);
  CHECK(first.user_properties(0).value() == "north");
  CHECK(client.receive().empty());
  system.advance(20s);
  const auto second = client.receive().at(0);
  CHECK(second.system_properties().delivery_attempt() == 2);
  CHECK(client.ack(first) == pb::INVALID_RECEIPT_HANDLE);
  CHECK(grpc_client{*this}.ack(second) == pb::OK); // through any proxy
  CHECK(client.ack(second) == pb::OK);
  system.advance(1min);
  CHECK(client.receive().empty());
}

TEST_CASE_FIXTURE(stage, "grpc_session: the broker's refusals have RocketMQ's codes") {
  create_topic("ordered", "FIFO");
  CHECK(client.code_of("SendMessage", send_of("x", "ordered")) == 40'014);
  CHECK(client.code_of("SendMessage", send_of("x", "unknown")) == 40'402);
  auto request = send_of("x");
  own_of(request).mutable_delivery_timestamp()->set_seconds(INT64_MAX);
  CHECK(client.code_of("SendMessage", request) == 40'012);
  for (const std::size_t beyond : {1, 100'000}) {
    request = send_of("x");
    request.mutable_messages(0)->mutable_body()->resize(config.store.max_message_size + beyond);
    CHECK(client.code_of("SendMessage", request) == 41'301);
  }
  request = send_of("x");
  own_of(request).add_keys(std::string(40'000, 'k'));
  CHECK(client.code_of("SendMessage", request) == 43'101);
  auto wanted = receive_of();
  wanted.mutable_invisible_duration()->set_seconds(std::int64_t{13} * 3'600);
  CHECK(client.code_of("ReceiveMessage", wanted) == 40'011);
  wanted.mutable_filter_expression()->set_type(pb::SQL);
  wanted.mutable_filter_expression()->set_expression("a >");
  CHECK(client.code_of("ReceiveMessage", wanted) == 40'010);
  const auto pull = client.start("PullMessage", nothing);
  CHECK(client.http.calls.at(pull).status() == 12);
  client.headers["x-mq-client-id"] = "";
  CHECK(client.code_of("Heartbeat", nothing) == 40'017);
  CHECK(grpc_client{*this, {}, "use TLS"}.code_of("SendMessage", send_of("x")) == 40'100);
  CHECK(stored("orders") == 0);
}

TEST_CASE_FIXTURE(stage, "grpc_session: the messages of a request get one entry each") {
  auto request = send_of("x");
  *request.add_messages() = send_of("y").messages(0);
  const auto response = client.call<pb::SendMessageResponse>("SendMessage", request);
  REQUIRE(response.entries_size() == 2);
  CHECK(response.entries(1).offset() == 1);
  CHECK(bodies(client.receive()) == "xy");
}

TEST_CASE_FIXTURE(stage, "grpc_session: a tag with the same hash as the wanted one is not given") {
  REQUIRE(java_hash("Aa") == java_hash("BB"));
  for (const auto* tag : {"BB", "Aa", "other"}) {
    auto request = in_group(tag);
    own_of(request).set_tag(tag);
    client.send(request);
  }
  auto wanted = receive_of();
  wanted.mutable_filter_expression()->set_expression("Aa");
  CHECK(bodies(client.receive(wanted)) == "Aa");
}

TEST_CASE_FIXTURE(stage, "grpc_session: a client is a member until it leaves, dies or is silent") {
  const auto stream = client.start("Telemetry", consumer_settings());
  CHECK(
    client.await<pb::TelemetryCommand>(stream, 1).at(0).settings().backoff_policy().max_attempts()
    == 17);
  CHECK(members() == 1);
  SUBCASE("farewell") {
    CHECK(client.code_of("NotifyClientTermination", nothing) == pb::OK);
    client.http.end_input(stream);
    client.exchange();
    CHECK(client.http.calls.at(stream).status() == 0);
  }
  SUBCASE("closed connection") { system.kill(client.connection); }
  SUBCASE("silence") { system.advance(130s); }
  CHECK(members() == 0);
}

TEST_CASE_FIXTURE(stage, "grpc_session: a push consumer keeps a message while it lives") {
  client.send(send_of("x"));
  const auto got = client.receive(push_receive()).at(0);
  grpc_client other{*this};
  other.headers["x-mq-client-id"] = "other";
  for (int i = 0; i < 8; ++i) {
    system.advance(20s);
    CHECK(client.code_of("Heartbeat", nothing) == pb::OK);
    CHECK(other.receive().empty());
  }
  std::string comes_again = "x";
  SUBCASE("and acknowledges with its first handle") {
    CHECK(client.ack(got) == pb::OK);
    system.advance(1min);
    comes_again.clear();
  }
  SUBCASE("and not beyond its backoff") {
    auto change = about<pb::ChangeInvisibleDurationRequest>(got);
    change.mutable_invisible_duration()->set_seconds(15);
    CHECK(client.code_of("ChangeInvisibleDuration", change) == pb::OK);
    system.advance(15s);
  }
  SUBCASE("and not after its farewell") {
    CHECK(client.code_of("NotifyClientTermination", nothing) == pb::OK);
    system.advance(1s);
  }
  SUBCASE("and not after its death") {
    system.kill(client.connection);
    system.advance(30s);
  }
  CHECK(bodies(other.receive()) == comes_again);
}

TEST_CASE_FIXTURE(stage, "grpc_session: what a cancelled receive has popped comes again at once") {
  const auto id = client.start("ReceiveMessage", receive_of());
  system.advance(100ms);
  client.http.cancel(id);
  client.send(send_of("x"));
  CHECK(client.receive().at(0).system_properties().delivery_attempt() == 1);
}

TEST_CASE_FIXTURE(stage, "grpc_session: a suspended delivery is not counted, not even the last") {
  set_group(false, 0);
  client.send(send_of("x"));
  for (int round = 0; round < 3; ++round) {
    const auto got = client.receive().at(0);
    CHECK(got.system_properties().delivery_attempt() == 1);
    auto change = about<pb::ChangeInvisibleDurationRequest>(got);
    change.mutable_invisible_duration()->set_seconds(5);
    change.set_suspend(round < 2);
    for (int repetition = 0; repetition < 2; ++repetition)
      CHECK(client.code_of("ChangeInvisibleDuration", change) == pb::OK);
    CHECK(client.receive().empty());
    system.advance(5s);
  }
  CHECK(client.receive().empty());
  CHECK(stored("%DLQ%billing") == 1);
}

TEST_CASE_FIXTURE(stage, "grpc_session: a FIFO group gets a message group in order") {
  set_group(true, 2);
  for (const auto* body : {"1", "2", "3"})
    client.send(in_group(body));
  auto wanted = push_receive();
  wanted.set_attempt_id("first");
  CHECK(bodies(client.receive(wanted)) == "1");
  const auto got = client.receive(wanted); // as after a lost response
  REQUIRE(bodies(got) == "1");
  CHECK(client.receive(push_receive()).empty());
  system.advance(1min);
  CHECK(client.code_of("ForwardMessageToDeadLetterQueue",
                       about<pb::ForwardMessageToDeadLetterQueueRequest>(got[0]))
        == pb::OK);
  CHECK(stored("%DLQ%billing") == 1);      // without another receive
  CHECK(bodies(client.receive()) == "23"); // a simple consumer gets a run
  const auto dead = client.receive(receive_of("%DLQ%billing")).at(0);
  CHECK(dead.body() == "1");
  CHECK(dead.system_properties().dead_letter_queue().topic() == "orders");
}

TEST_CASE_FIXTURE(stage, "grpc_session: a repeated attempt gets its message after renewals") {
  set_group(true, 2);
  client.send(in_group("1"));
  client.send(in_group("2"));
  auto wanted = push_receive();
  wanted.set_attempt_id("lost");
  CHECK(bodies(client.receive(wanted)) == "1");
  system.advance(40s);
  const auto again = client.receive(wanted);
  REQUIRE(bodies(again) == "1");
  CHECK(again[0].system_properties().delivery_attempt() == 1);
}

TEST_CASE_FIXTURE(stage, "grpc_session: no new message follows one that has timed out") {
  set_group(true, 5);
  for (const auto* body : {"1", "2", "3", "4"})
    client.send(in_group(body));
  auto wanted = receive_of();
  wanted.set_batch_size(3);
  const auto run = client.receive(wanted);
  REQUIRE(bodies(run) == "123");
  CHECK(client.ack(run[1]) == pb::OK);
  system.advance(21s);
  const auto again = client.receive(wanted);
  REQUIRE(bodies(again) == "13");
  for (const auto& one : again)
    CHECK(client.ack(one) == pb::OK);
  CHECK(bodies(client.receive(wanted)) == "4");
}

TEST_CASE_FIXTURE(stage, "grpc_session: a message in the retry topic comes with its own topic") {
  set_group(false, 2);
  client.send(send_of("x"));
  const auto first = client.receive().at(0);
  CHECK(client.ack(first) == pb::OK);
  pull_messages pull;
  pull.group = {"billing"};
  pull.client = {"former"};
  pull.topic = {"orders"};
  pull.queue = {first.system_properties().queue_id()};
  return_messages failed;
  failed.group = pull.group;
  failed.records = ask<pulled_messages>(pull).records;
  failed.failures = failed.delay_level = 1;
  ask<send_receipt>(failed);
  system.advance(6s);
  auto again = client.receive().at(0);
  CHECK(again.body() == "x");
  CHECK(again.topic().name() == "orders");
  auto change = about<pb::ChangeInvisibleDurationRequest>(again);
  change.mutable_invisible_duration()->set_seconds(15);
  again.mutable_system_properties()->set_receipt_handle(
    client.call<pb::ChangeInvisibleDurationResponse>("ChangeInvisibleDuration", change)
      .receipt_handle());
  CHECK(client.ack(again) == pb::OK);
  system.advance(1min);
  CHECK(client.receive().empty());
}

TEST_CASE_FIXTURE(stage, "grpc_session: a delivery time that has passed stays with its message") {
  auto request = send_of("late");
  own_of(request).mutable_delivery_timestamp()->set_seconds(1'000);
  client.send(request);
  const auto got = client.receive().at(0);
  CHECK(got.system_properties().delivery_timestamp().seconds() == 1'000);
  CHECK(got.system_properties().message_type() == pb::DELAY);
  CHECK(got.user_properties().empty());
}

TEST_CASE_FIXTURE(stage, "grpc_session: user properties may take 16 KiB") {
  auto request = send_of("x");
  auto& added = *request.mutable_messages(0)->add_user_properties();
  added.set_key("k");
  added.set_value(std::string((16 * 1024) - 1, 'v'));
  CHECK(client.code_of("SendMessage", request) == pb::OK);
  SUBCASE("with their names") { added.set_key("kk"); }
  SUBCASE("with the tag") { own_of(request).set_tag("t"); }
  SUBCASE("with the keys") { own_of(request).add_keys("k"); }
  CHECK(client.code_of("SendMessage", request) == pb::MESSAGE_PROPERTIES_TOO_LARGE);
}

TEST_CASE_FIXTURE(stage, "grpc_session: checks wait for a producer that can receive them") {
  const auto half = client.send(half_of("open"));
  for (int i = 0; i < 60; ++i) {
    system.advance(30s);
    CHECK(client.code_of("Heartbeat", nothing) == pb::OK);
  }
  CHECK(end(half, pb::COMMIT) == pb::OK);
}

TEST_CASE_FIXTURE(stage, "grpc_session: a stopping server finishes its calls, and ends") {
  const auto health = [&](const std::string& method) {
    return client.http.start("", framed(""), {{":path", "/grpc.health.v1.Health/" + method}});
  };
  const auto check = health("Check"), watch = health("Watch");
  auto wanted = receive_of();
  wanted.mutable_long_polling_timeout()->set_seconds(9);
  const auto waiting = client.start("ReceiveMessage", wanted);
  const auto settings = client.start("Telemetry", consumer_settings());
  system.advance(1s);
  client.exchange();
  const std::string serving = "\x08\x01", not_serving = "\x08\x02";
  CHECK(client.http.calls.at(check).messages() == std::vector{serving});
  CHECK(client.http.calls.at(check).status() == 0);
  CHECK(members() == 1);
  client.stop_server();
  system.advance(1ms); // the broker ends the pop
  client.exchange();
  CHECK(client.http.calls.at(waiting).is_closed);
  CHECK(client.received_by(waiting).empty());
  CHECK(client.http.calls.at(watch).messages() == std::vector{serving, not_serving});
  CHECK(client.http.calls.at(settings).status() == 14);
}

TEST_CASE_FIXTURE(stage, "grpc_session: a delayed message comes in time, unless it is recalled") {
  pb::RecallMessageRequest recall;
  recall.mutable_topic()->set_name("orders");
  for (const auto* body : {"kept", "recalled"}) {
    auto request = send_of(body);
    gateway::grpc::write(*own_of(request).mutable_delivery_timestamp(), system.wall_now() + 10'000);
    recall.set_recall_handle(client.send(request).recall_handle());
  }
  CHECK(client.call<pb::RecallMessageResponse>("RecallMessage", recall).message_id()
        == "id-recalled");
  CHECK(client.receive().empty());
  system.advance(10s);
  const auto got = client.receive().at(0);
  CHECK(got.system_properties().message_type() == pb::DELAY);
  CHECK(got.system_properties().has_delivery_timestamp());
  CHECK(got.body() == "kept");
  CHECK(stored("orders") == 1);
}

TEST_CASE_FIXTURE(stage, "grpc_session: the highest priority comes first") {
  create_topic("urgent", "PRIORITY");
  for (const auto priority : {0, 9, 1}) {
    auto request = send_of(std::to_string(priority), "urgent");
    own_of(request).set_priority(priority);
    client.send(request);
  }
  for (const auto priority : {9, 1, 0})
    CHECK(client.receive(receive_of("urgent")).at(0).system_properties().priority() == priority);
}

TEST_CASE_FIXTURE(stage, "grpc_session: a transaction ends once, and an orphan is recovered") {
  const auto kept = client.send(half_of("kept")), dropped = client.send(half_of("dropped"));
  CHECK(client.receive().empty());
  CHECK(end(kept, pb::COMMIT) == pb::OK);
  CHECK(end(kept, pb::COMMIT) == pb::OK);
  CHECK(end(dropped, pb::ROLLBACK) == pb::OK);
  CHECK(end(dropped, pb::COMMIT) != pb::OK);
  CHECK(client.receive().at(0).system_properties().message_type() == pb::TRANSACTION);
  grpc_client crashed{*this};
  crashed.headers["x-mq-client-id"] = "crashed";
  crashed.send(half_of("orphan"));
  system.kill(crashed.connection);
  const auto commands =
    client.await<pb::TelemetryCommand>(client.start("Telemetry", producer_settings()), 2);
  CHECK(commands.at(0).settings().publishing().max_body_size() > 0);
  const auto& check = commands.at(1).recover_orphaned_transaction_command();
  CHECK(check.message().body() == "orphan");
  pb::SendResultEntry orphan;
  orphan.set_message_id(check.message().system_properties().message_id());
  orphan.set_transaction_id(check.transaction_id());
  CHECK(end(orphan, pb::COMMIT) == pb::OK);
  CHECK(stored("orders") == 2);
}

TEST_CASE_FIXTURE(stage, "grpc_session: a call waits for its broker until its deadline") {
  client.send(send_of("before"));
  kill("a");
  const auto begin = system.now();
  CHECK(client.code_of("SendMessage", send_of("lost")) == pb::PROXY_TIMEOUT);
  CHECK(system.now() - begin < 10s);
  const auto held = client.start("SendMessage", send_of("held"));
  system.advance(2s);
  REQUIRE_FALSE(start("a"));
  CHECK(client.await<pb::StatusResponse>(held).at(0).status().code() == pb::OK);
  CHECK(stored("orders") == 2);
}

TEST_CASE("grpc_session: a failover fails no call and stores nothing twice") {
  for (const std::string event : {"kill", "freeze", "promote"}) {
    CAPTURE(event);
    stage s{true, 7};
    auto& client = s.client;
    client.send(send_of("first"));
    const auto unacknowledged = client.receive().at(0);
    s.create_topic("idle");
    auto waits = receive_of("idle");
    waits.mutable_long_polling_timeout()->set_seconds(9);
    const auto poll = client.start("ReceiveMessage", waits);
    s.system.advance(100ms);
    // These are stored and replicated, but their responses do not arrive.
    s.change_link("a", "names", [&](auto& link) { link.forgets = event != "promote"; });
    std::vector<std::int32_t> sends;
    for (int i = 0; i < 20; ++i) {
      if (i == 10) s.system.advance(50ms);
      if (i == 10 && event == "kill") s.kill("a");
      if (i == 10 && event == "freeze") s.freeze("a");
      if (i == 10 && event == "promote")
        s.system.request<reign>(s.controller("controller"), promote_member{{"a"}, 2});
      sends.push_back(client.start("SendMessage", send_of(std::to_string(i))));
      if (i >= 10) s.system.advance(200us);
    }
    for (const auto id : sends)
      CHECK(client.await<pb::StatusResponse>(id).at(0).status().code() == pb::OK);
    s.system.advance(100ms);
    CHECK(s.stored("orders", "a2") == 21);
    CHECK(s.members("a2") == 1);
    client.send(send_of("news", "idle"));
    CHECK(bodies(client.received_by(poll)) == "news");
    CHECK(client.ack(unacknowledged) == pb::OK);
    s.system.advance(30s);
    for (int queue = 0; queue < 4; ++queue)
      CHECK(bodies(client.receive()).find("first") == std::string::npos);
  }
}

} // namespace grpc_session_actor_test
