// Lite topics from the gRPC calls to the broker's disk, in virtual time.

#include <doctest/doctest.h>

#include "actors/gateway/grpc/grpc_stage.hpp"
#include "actors/gateway/grpc/lite_translation.hpp"
#include "messages/admin/group_changes.hpp"
#include "messages/admin/group_description.hpp"
#include "messages/admin/offset_reset.hpp"
#include "messages/admin/promotion.hpp"
#include "messages/groups.hpp"

namespace lite_topics_test {

using namespace cafmq;
using namespace cafmq::test;
using namespace std::chrono_literals;

namespace {

using names = std::vector<std::string>;

pb::SyncLiteSubscriptionRequest sync_of(const names& some,
                                        pb::LiteSubscriptionAction action = pb::PARTIAL_ADD) {
  pb::SyncLiteSubscriptionRequest request;
  request.set_action(action);
  request.mutable_group()->set_name("billing");
  request.mutable_topic()->set_name("chats");
  for (const auto& name : some)
    request.add_lite_topic_set(name);
  return request;
}

pb::Code subscribe(grpc_client& who, const pb::SyncLiteSubscriptionRequest& request) {
  return who.code_of("SyncLiteSubscription", request);
}

/// Receives and acknowledges until nothing is left. The bodies are sorted only by lite topic.
std::string drain(grpc_client& who) {
  std::map<std::string, std::string> by_topic;
  for (auto some = who.receive(receive_of("chats")); !some.empty();
       some = who.receive(receive_of("chats")))
    for (const auto& one : some) {
      by_topic[one.system_properties().lite_topic()] += one.body();
      REQUIRE(who.ack(one) == pb::OK);
    }
  std::string result;
  for (const auto& one : by_topic)
    result += one.second;
  return result;
}

/// The group "billing" is bound to the topic "chats".
struct lite_cluster : grpc_cluster {
  explicit lite_cluster(bool has_replicas = false) : grpc_cluster(has_replicas, 7) {
    create_topic("chats", "LITE");
    set(lite_parent_attribute, "chats");
    other.headers["x-mq-client-id"] = "other";
  }

  void set(const std::string& attribute, const std::optional<std::string>& value,
           std::int32_t retries = -1) {
    const update_group change{{"billing"}, retries, -1, -1, {{attribute, value}}};
    REQUIRE(system.await<group_updated>(caf::actor_cast<broker_handle>(broker("a")), change, 5s));
  }

  /// The first letter of each body is its lite topic.
  void send(const names& bodies) {
    for (const auto& body : bodies) {
      auto request = send_of(body, "chats");
      own_of(request).set_lite_topic(body.substr(0, 1));
      client.send(request);
    }
  }

  /// Its Telemetry stream.
  static std::int32_t start_as(grpc_client& who, pb::ClientType type) {
    auto command = consumer_settings();
    auto& settings = *command.mutable_settings();
    settings.set_client_type(type);
    settings.mutable_subscription()->mutable_subscriptions(0)->mutable_topic()->set_name("chats");
    const auto stream = who.start("Telemetry", command);
    const auto reply = who.await<pb::TelemetryCommand>(stream, 1).at(0);
    CHECK(reply.settings().subscription().lite_subscription_quota() == 2'000);
    return stream;
  }

  grpc_client client{*this};
  grpc_client other{*this};
};

} // namespace

TEST_CASE_FIXTURE(lite_cluster, "lite topics: each member gets its own lite topics, in order") {
  start_as(client, pb::LITE_PUSH_CONSUMER);
  start_as(other, pb::LITE_SIMPLE_CONSUMER);
  send({"a1", "b1", "c1", "a2", "b2", "a3"});
  CHECK(drain(client).empty());
  CHECK(subscribe(client, sync_of({"a"})) == pb::OK);
  CHECK(subscribe(other, sync_of({"b"}, pb::COMPLETE_ADD)) == pb::OK);
  const auto first = client.receive(receive_of("chats"));
  REQUIRE(first.size() == 1);
  CHECK(first[0].system_properties().message_type() == pb::LITE);
  CHECK(client.receive(receive_of("chats")).empty());
  CHECK(drain(other) == "b1b2");
  CHECK(client.ack(first[0]) == pb::OK);
  CHECK(drain(client) == "a2a3");
  CHECK(subscribe(client, sync_of({"a"}, pb::PARTIAL_REMOVE)) == pb::OK);
  CHECK(subscribe(other, sync_of({}, pb::COMPLETE_REMOVE)) == pb::OK);
  send({"a4", "b3"});
  CHECK((drain(client) + drain(other)).empty());
  CHECK(subscribe(other, sync_of({"a", "b", "c"})) == pb::OK);
  CHECK(drain(other) == "a4b3c1");
  system.advance(2s);
  CHECK(ask<group_description>(describe_group{{"billing"}}).summary.lag == 0);
}

TEST_CASE_FIXTURE(lite_cluster, "lite topics: a waiting receive gets a new message at once") {
  CHECK(subscribe(client, sync_of({"a"})) == pb::OK);
  auto wanted = receive_of("chats");
  wanted.mutable_long_polling_timeout()->set_seconds(9);
  const auto poll = client.start("ReceiveMessage", wanted);
  system.advance(1s);
  const auto begin = system.now();
  send({"b1", "a1"});
  CHECK(client.received_by(poll).at(0).body() == "a1");
  CHECK(system.now() - begin < 500ms);
}

TEST_CASE_FIXTURE(lite_cluster, "lite topics: an offset option moves only its own lite topic") {
  CHECK(subscribe(client, sync_of({"a", "b"})) == pb::OK);
  send({"a1", "b1", "a2", "a3"});
  CHECK(drain(client) == "a1a2a3b1");
  auto again = sync_of({"a"});
  again.mutable_offset_option()->set_policy(pb::OffsetOption::MIN);
  CHECK(subscribe(client, again) == pb::OK);
  CHECK(drain(client) == "a1a2a3");
  again.mutable_offset_option()->set_tail_n(2);
  CHECK(subscribe(client, again) == pb::OK);
  CHECK(drain(client) == "a2a3");
  send({"a4", "b2"});
  again.mutable_offset_option()->set_policy(pb::OffsetOption::MAX);
  CHECK(subscribe(client, again) == pb::OK);
  send({"a5"});
  CHECK(drain(client) == "a5b2");
}

TEST_CASE_FIXTURE(lite_cluster, "lite topics: an exclusive subscriber displaces the former one") {
  set(lite_model_attribute, lite_model_exclusive);
  const auto stream = start_as(client, pb::LITE_PUSH_CONSUMER);
  CHECK(subscribe(client, sync_of({"a", "b"})) == pb::OK);
  const auto poll = client.start("ReceiveMessage", receive_of("chats"));
  system.advance(100ms);
  CHECK(subscribe(other, sync_of({"a"})) == pb::OK);
  const auto notice = client.await<pb::TelemetryCommand>(stream, 2).at(1);
  CHECK(notice.notify_unsubscribe_lite_command().lite_topic() == "a");
  CHECK(client.received_by(poll).empty());
  send({"a1", "b1"});
  CHECK(drain(client) == "b1");
  CHECK(drain(other) == "a1");
}

TEST_CASE_FIXTURE(lite_cluster, "lite topics: a dead letter lets its lite topic continue") {
  set(lite_parent_attribute, "chats", 0);
  CHECK(subscribe(client, sync_of({"a"})) == pb::OK);
  send({"a1", "a2"});
  auto change =
    about<pb::ChangeInvisibleDurationRequest>(client.receive(receive_of("chats")).at(0));
  change.set_suspend(true);
  CHECK(client.code_of("ChangeInvisibleDuration", change) == pb::OK);
  CHECK(client.receive(receive_of("chats")).at(0).body() == "a1");
  system.advance(20s);
  CHECK(drain(client) == "a2");
  CHECK(stored("%DLQ%billing") == 1);
}

TEST_CASE("lite topics: progress, receipts and subscriptions survive a failover and a restart") {
  for (const std::string event : {"kill", "promote", "restart", "crash", "proxy"}) {
    CAPTURE(event);
    lite_cluster s{event == "kill" || event == "promote"};
    CHECK(subscribe(s.client, sync_of({"a", "b"})) == pb::OK);
    s.send({"c1", "a1", "a2"});
    CHECK(drain(s.client) == "a1a2");
    s.send({"b1", "b2"});
    const auto open = s.client.receive(receive_of("chats")).at(0);
    s.system.advance(7s); // progress is saved within a second, and written within five
    if (event == "kill" || event == "crash") s.kill("a");
    if (event == "restart") s.stop("a");
    if (event == "restart" || event == "crash") REQUIRE_FALSE(s.start("a"));
    if (event == "promote")
      s.system.request<reign>(s.controller("controller"), promote_member{{"a"}, 2});
    if (event == "proxy") s.system.kill(s.client.connection);
    s.system.advance(1s);
    grpc_client reconnected{s};
    auto& client = event == "proxy" ? reconnected : s.client;
    CHECK(client.receive(receive_of("chats")).empty());
    CHECK(client.ack(open) == pb::OK);
    CHECK(drain(client) == "b2");
    CHECK(subscribe(client, sync_of({"c"})) == pb::OK);
    CHECK(drain(client) == "c1");
  }
}

TEST_CASE_FIXTURE(lite_cluster, "lite topics: an operator's reset moves all lite topics") {
  CHECK(subscribe(client, sync_of({"a", "b"})) == pb::OK);
  send({"a1", "b1"});
  CHECK(drain(client) == "a1b1");
  system.advance(2s);
  reset_offsets reset{{"billing"}, {}};
  for (std::int32_t queue = 0; queue < 4; ++queue)
    reset.positions.push_back({{{"chats"}, {queue}}, {0}});
  ask<offsets_committed>(reset);
  CHECK(drain(client) == "a1b1");
}

TEST_CASE_FIXTURE(lite_cluster, "lite topics: types, groups and limits are checked") {
  CHECK(client.code_of("SendMessage", send_of("x", "chats")) == 40'014);
  CHECK(subscribe(client, sync_of({"no good"})) == 40'020);
  auto request = sync_of({"a"});
  request.mutable_group()->set_name("unbound");
  CHECK(subscribe(client, request) == 40'000);
  request = sync_of({"a"});
  request.mutable_topic()->set_name("orders");
  CHECK(subscribe(client, request) == 40'000);
  names many;
  while (many.size() < lite_subscriptions_max)
    many.push_back("n" + std::to_string(many.size()));
  CHECK(subscribe(client, sync_of(many)) == pb::OK);
  CHECK(subscribe(client, sync_of({"a"})) == 42'902);
  send({"a1"});
  CHECK(drain(client).empty());
  start_as(other, pb::SIMPLE_CONSUMER);
  CHECK(other.code_of("ReceiveMessage", receive_of("chats")) == 40'000);
  set(lite_parent_attribute, std::nullopt);
  CHECK(drain(other) == "a1");
}

TEST_CASE("lite_translation: a refused change leaves the proxy's set as it was") {
  gateway::grpc::lite_topic_set set;
  sync_lite_topics change{{"g"}, {"c"}, {"chats"}, lite_change::add, {"a", "b", "a"}};
  set.apply(change);
  CHECK(change.revision_before == 0);
  const auto revision = change.revision;
  change.change = lite_change::replace;
  change.names = {"b", "c"};
  const auto difference = set.apply(change);
  CHECK(set.restate({}).change == lite_change::replace);
  CHECK(set.revision() != revision);
  set.revert(difference);
  CHECK(set.revision() == revision);
  CHECK(set.restate({}).names == names{"a", "b"});
  CHECK(set.restate({}).change == lite_change::restore);
}

} // namespace lite_topics_test
