// SDKs repeat a call whose response is lost, on any connection, until they get an answer that they
// accept.
#include <doctest/doctest.h>

#include "actors/gateway/grpc/client_handles.hpp"
#include "actors/gateway/grpc/grpc_stage.hpp"

using namespace std::chrono_literals;

namespace cafmq::test::repeated_calls_test {

struct stage : grpc_cluster {
  pb::Message send_and_receive(const std::string& body) {
    client.send(send_of(body));
    return client.receive().at(0);
  }
  pb::Code give_up(const pb::Message& message) {
    return grpc_client{*this}.code_of("ForwardMessageToDeadLetterQueue",
                                      about<pb::ForwardMessageToDeadLetterQueueRequest>(message));
  }
  pb::Code hide(const pb::Message& message, std::chrono::seconds time) {
    auto change = about<pb::ChangeInvisibleDurationRequest>(message);
    change.mutable_invisible_duration()->set_seconds(time.count());
    return client.code_of("ChangeInvisibleDuration", change);
  }
  void introduce(pb::ClientType type, pb::Language language) {
    auto command = consumer_settings();
    command.mutable_settings()->set_client_type(type);
    command.mutable_settings()->mutable_user_agent()->set_language(language);
    client.await<pb::TelemetryCommand>(client.start("Telemetry", command), 1);
  }

  grpc_client client{*this};
};

TEST_CASE_FIXTURE(stage, "repeated calls: an acknowledgement behind an unfinished message") {
  std::vector<pb::Message> got;
  got.reserve(9);
  for (int i = 0; i < 9; ++i) // more than the queues
    got.push_back(send_and_receive(std::to_string(i)));
  REQUIRE(client.ack(got.back()) == pb::OK);
  CHECK(grpc_client{*this}.ack(got.back()) == pb::OK);
}

TEST_CASE_FIXTURE(stage, "repeated calls: an acknowledgement of a redelivered message fails") {
  const auto first = send_and_receive("x");
  REQUIRE(hide(first, 0s) == pb::OK);
  REQUIRE(client.receive().size() == 1);
  CHECK(client.ack(first) == pb::INVALID_RECEIPT_HANDLE); // within the time in its handle
}

TEST_CASE_FIXTURE(stage, "repeated calls: a dead-letter call always comes to an end") {
  const auto first = send_and_receive("x");
  SUBCASE("after a lost response") {
    CHECK(give_up(first) == pb::OK);
    system.advance(1min);
    CHECK(give_up(first) == pb::OK);
    CHECK(stored("%DLQ%billing") == 1);
  }
  SUBCASE("and leaves a redelivered message to its new consumer") {
    system.advance(1min);
    const auto second = client.receive().at(0);
    CHECK(give_up(first) == pb::OK);
    CHECK(hide(second, 5s) == pb::OK);
  }
  SUBCASE("after its broker was removed") {
    auto orphan = first;
    auto& handle = *orphan.mutable_system_properties()->mutable_receipt_handle();
    auto moved = gateway::grpc::decode_delivery(handle, {"orders"}).value();
    moved.broker = {"removed"};
    handle = encode_delivery(moved);
    CHECK(give_up(orphan) != pb::OK);
    system.advance(6min);
    CHECK(give_up(orphan) == pb::OK);
  }
  SUBCASE("after the topic was deleted") {
    ask<topic_deleted>(delete_topic{{"orders"}});
    CHECK(give_up(first) == pb::OK);
  }
}

TEST_CASE_FIXTURE(stage, "repeated calls: only Rust's push consumer gets OK for a void handle") {
  const auto first = send_and_receive("x");
  system.advance(30s);
  REQUIRE(client.receive().size() == 1);
  auto expected = pb::INVALID_RECEIPT_HANDLE;
  SUBCASE("push") {
    introduce(pb::PUSH_CONSUMER, pb::RUST);
    expected = pb::OK;
  }
  SUBCASE("simple") { introduce(pb::SIMPLE_CONSUMER, pb::RUST); }
  SUBCASE("another SDK") { introduce(pb::PUSH_CONSUMER, pb::LANGUAGE_UNSPECIFIED); }
  CHECK(client.ack(first) == expected);
  CHECK(hide(first, 5s) == expected);
}

TEST_CASE_FIXTURE(stage, "repeated calls: a push consumer's long backoff is shortened") {
  const auto first = send_and_receive("x");
  CHECK(hide(first, 24h) == pb::ILLEGAL_INVISIBLE_TIME);
  introduce(pb::PUSH_CONSUMER, pb::LANGUAGE_UNSPECIFIED);
  CHECK(hide(first, 24h) == pb::OK);
}

} // namespace cafmq::test::repeated_calls_test
