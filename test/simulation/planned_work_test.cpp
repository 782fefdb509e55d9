#include <doctest/doctest.h>

#include "messages/popping.hpp"
#include "messages/remoting/native_request.hpp"
#include "messages/wire/all_messages.hpp"
#include "simulation/remoting_stage.hpp"

namespace cafmq::planned_work_test {

using namespace remoting_stage;
using namespace std::chrono_literals;

/// The consumer "c1" uses a proxy, holds the lock of its queue, and has a pull open.
struct proxied_consumer : replicated_cluster {
  void begin(const std::string& client) {
    row = client;
    old = join("names", "c1");
    REQUIRE(gets_lock(*old, "c1"));
    system.advance(8s);
    open_pull = pull(*old, 0);
    system.advance(100ms);
  }

  /// Returns the code of the pull that follows the open one.
  response_code stop_proxy() {
    system.send(old->session, gateway::client_input{{}, {}, true});
    CHECK(await(*old, open_pull, 100ms).code == response_code::pull_not_found);
    const auto code = await(*old, pull(*old, 0), 100ms).code;
    system.advance(3s);
    return code;
  }

  std::string members() {
    const auto at = connect("names");
    return await(at, ask(at, request_code::get_consumer_list, {{"consumerGroup", "billing"}}), 1s)
      .body;
  }

  bool pulls(const connection& at, const std::string& text, std::int64_t from) {
    success(at, send(at, text), 3s);
    return success(at, pull(at, from), 2s).find(text) != std::string::npos;
  }

  std::optional<connection> old;
  std::int32_t open_pull = 0;
};

TEST_CASE_FIXTURE(proxied_consumer,
                  "stopping proxy: it responds to open pulls, and to later ones") {
  auto expected = response_code::service_not_available;
  SUBCASE("a client that pauses after an error") { begin("java-4.9.7"); }
  SUBCASE("a client that takes GO_AWAY") {
    begin("java-5.5");
    expected = response_code{1500};
  }
  CHECK(stop_proxy() == expected);
}

TEST_CASE_FIXTURE(proxied_consumer, "stopping proxy: no pop of our client outlasts it") {
  const auto at = connect("names");
  const auto pop = [&] {
    pop_messages wanted;
    wanted.group = {"audit"};
    wanted.client = {"c2"};
    wanted.topic = {"orders"};
    wanted.suspend = 15s;
    return ask(at, request_code::native_request,
               remoting::native_fields(remoting::native_type<pop_messages>),
               remoting::encode_native(wanted));
  };
  const auto open = pop();
  system.advance(100ms);
  system.send(at.session, gateway::client_input{{}, {}, true});
  CHECK(await(at, open, 900ms).code == response_code::success);
  CHECK(await(at, pop(), 100ms).code == response_code::service_not_available);
}

TEST_CASE_FIXTURE(proxied_consumer, "stopping proxy: it refuses a pull whose broker is silent") {
  begin("go");
  freeze("a");
  system.send(old->session, gateway::client_input{{}, {}, true});
  CHECK(await(*old, open_pull, 1'100ms).code == response_code::service_not_available);
}

TEST_CASE_FIXTURE(
  proxied_consumer,
  "stopping proxy: a consumer goes on without a heartbeat, also at the next master") {
  begin("go");
  stop_proxy();
  CHECK(members() == remoting::members_body({{"c1"}}));
  const auto next = connect("names");
  SUBCASE("it pulls first") {}
  SUBCASE("it renews its lock first") { CHECK(gets_lock(next, "c1")); }
  CHECK(pulls(next, "first", 0));
  CHECK(gets_lock(next, "c1"));
  CHECK_FALSE(gets_lock(join("names", "c2"), "c2"));
  promote(2);
  system.advance(1s);
  CHECK(gets_lock(next, "c1"));
  CHECK(pulls(next, "second", 1));
}

TEST_CASE_FIXTURE(proxied_consumer, "stopping proxy: a consumer that does not return leaves") {
  begin("java-4.9.7");
  stop_proxy();
  system.advance(35s);
  CHECK(members().empty());
  const auto stranger = connect("names");
  pull(stranger, 0);
  system.advance(2s);
  CHECK(members().empty());
}

TEST_CASE_FIXTURE(proxied_consumer, "stopping proxy: a consumer can unregister at the next one") {
  begin("java-4.9.7");
  stop_proxy();
  const auto next = connect("names");
  success(next, ask(next, request_code::unregister_client,
                    {{"clientID", "c1"}, {"consumerGroup", "billing"}}));
  system.advance(1s);
  CHECK(members().empty());
  CHECK(gets_lock(join("names", "c2"), "c2"));
}

TEST_CASE_FIXTURE(replicated_cluster, "stopping broker: it refuses open and forwarded pulls") {
  const auto at = join("a", "c1");
  SUBCASE("as the master") {}
  SUBCASE("as a former master") { promote(2); }
  system.advance(8s);
  const auto open = pull(at, 0);
  system.advance(100ms);
  system.send(at.session, gateway::client_input{{}, {}, true});
  CHECK(await(at, open, 10ms).code == response_code::service_not_available);
  CHECK(await(at, pull(at, 0), 10ms).code == response_code::service_not_available);
}

TEST_CASE_FIXTURE(replicated_cluster,
                  "former master: it is needed for as long as an idle consumer polls through it") {
  const auto at = join("a", "c1");
  promote(2);
  system.advance(40s);
  REQUIRE_FALSE(is_forwarding("a"));
  for (int round = 0; round < 10; ++round) {
    CHECK(await(at, pull(at, 0), 20s).code == response_code::pull_not_found);
    CHECK(is_forwarding("a"));
  }
}

TEST_CASE_FIXTURE(replicated_cluster,
                  "new master: a forwarded consumer keeps its lock before its own heartbeat") {
  row = "go";
  const auto former = join("a", "c1");
  promote(2);
  system.advance(500ms);
  REQUIRE(gets_lock(former, "c1"));
  CHECK(gets_lock(connect("a-2"), "c1"));
}

TEST_CASE_FIXTURE(replicated_cluster,
                  "locks: a client that was refused one is asked to try again") {
  auto owner = join("a", "c1"), other = join("a", "c2");
  REQUIRE(gets_lock(owner, "c1"));
  system.advance(10s);
  REQUIRE_FALSE(gets_lock(other, "c2"));
  other.socket.forget();
  system.advance(1'100ms);
  const auto output = other.socket.received<gateway::client_output>();
  REQUIRE(output.size() == 1);
  CHECK(request_code{remoting::command_reader{}.read(output.front().frames)->code}
        == request_code::members_changed);
}

TEST_CASE("switchover: an unlock that is confirmed at any moment holds at the next master") {
  for (const std::string node : {"names", "a"})
    for (auto delay = 0ms; delay < 60ms; delay += 6ms) {
      replicated_cluster cluster;
      const auto owner = cluster.join(node, "c1"), other = cluster.join(node, "c2");
      REQUIRE(cluster.gets_lock(owner, "c1"));
      cluster.change_link("a", "a-2", [](simulation::link_state& link) { link.latency = 10ms; });
      cluster.promote(2);
      cluster.system.advance(delay);
      const auto body = replicated_cluster::lock_body("c1", "billing");
      cluster.success(owner, cluster.ask(owner, request_code::unlock_queues, {}, body), 2s);
      cluster.system.advance(1s);
      CHECK_MESSAGE(cluster.gets_lock(other, "c2"), node, " after ", delay.count(), " ms");
    }
}

namespace {

std::int32_t begin_pop(replicated_cluster& cluster, const connection& at) {
  return cluster.ask(at, request_code::pop_message,
                     {{"consumerGroup", "billing"},
                      {"topic", "orders"},
                      {"queueId", "-1"},
                      {"maxMsgNums", "32"},
                      {"invisibleTime", "10000"},
                      {"pollTime", "15000"}});
}

auto pop_from(replicated_cluster& cluster, const connection& at) {
  return cluster.await(at, begin_pop(cluster, at), 17s);
}

void acknowledge_first(replicated_cluster& cluster, const connection& at, const auto& popped) {
  REQUIRE(popped.code == response_code::success);
  const auto handle = "0 " + popped.pop_time + " 10000 " + popped.revive_queue + " 0 a 0 0";
  cluster.success(at,
                  cluster.ask(at, request_code::ack_message,
                              {{"consumerGroup", "billing"},
                               {"topic", "orders"},
                               {"queueId", "0"},
                               {"offset", "0"},
                               {"extraInfo", handle}}),
                  2s);
}

} // namespace

TEST_CASE("switchover: a popped message can be acknowledged at any moment") {
  for (const std::string node : {"names", "a"})
    for (const auto delay : {0ms, 6ms, 12ms, 24ms, 36ms, 48ms, 100ms, 2'000ms}) {
      INFO(node, " after ", delay.count(), " ms");
      replicated_cluster cluster;
      const auto at = cluster.join(node, "c1");
      cluster.success(at, cluster.send(at, "first"), 3s);
      const auto popped = pop_from(cluster, at);
      cluster.change_link("a", "a-2", [](simulation::link_state& link) { link.latency = 10ms; });
      cluster.promote(2);
      cluster.system.advance(delay);
      acknowledge_first(cluster, at, popped);
      cluster.system.advance(1s);
      CHECK(pop_from(cluster, cluster.join("a-2", "c2")).code == response_code::polling_timeout);
    }
}

TEST_CASE("switchover: an open pop gets no error, after which its client would pause") {
  for (const std::string node : {"names", "a"}) {
    INFO(node);
    replicated_cluster cluster;
    const auto at = cluster.join(node, "c1");
    const auto open = begin_pop(cluster, at);
    cluster.system.advance(1s);
    cluster.change_link("a", "a-2", [](simulation::link_state& link) { link.latency = 10ms; });
    cluster.promote(2);
    cluster.system.advance(1s);
    cluster.success(at, cluster.send(at, "first"), 3s);
    auto popped = cluster.await(at, open, 1s);
    if (popped.code == response_code::polling_timeout) popped = pop_from(cluster, at);
    CHECK(popped.code == response_code::success);
  }
}

TEST_CASE("switchover: a transaction can be committed at any moment, and needs no check") {
  for (const std::string node : {"names", "a"})
    for (auto delay = 0ms; delay < 160ms; delay += 10ms) {
      INFO(node, " after ", delay.count(), " ms");
      replicated_cluster cluster;
      const auto at = cluster.join(node, "c1");
      const auto half =
        cluster.ask(at, request_code::send_message_v2,
                    {{"a", "shop"},
                     {"b", "orders"},
                     {"e", "0"},
                     {"f", "4"},
                     {"g", std::to_string(cluster.system.wall_now())},
                     {"h", "0"},
                     {"i", "UNIQ_KEY\001first\002TRAN_MSG\001true\002PGROUP\001shop\002"}},
                    "first");
      cluster.change_link("a", "a-2", [](simulation::link_state& link) { link.latency = 10ms; });
      cluster.success(at, half, 3s);
      cluster.promote(2);
      cluster.system.advance(delay);
      cluster.success(at,
                      cluster.ask(at, request_code::end_transaction,
                                  {{"producerGroup", "shop"},
                                   {"msgId", "first"},
                                   {"tranStateTableOffset", "0"},
                                   {"commitOrRollback", "8"}}),
                      2s);
      cluster.system.advance(1s);
      CHECK(cluster.stored_at("a-2") == 1);
    }
}

TEST_CASE("new master: its first delivery can be acknowledged, also if that is a redelivery") {
  for (const std::string node : {"names", "a"}) {
    INFO(node);
    replicated_cluster cluster;
    const auto at = cluster.join(node, "c1");
    cluster.success(at, cluster.send(at, "first"), 3s);
    REQUIRE(pop_from(cluster, at).code == response_code::success);
    cluster.promote(2);
    cluster.system.advance(11s);
    acknowledge_first(cluster, at, pop_from(cluster, at));
    CHECK(pop_from(cluster, at).code == response_code::polling_timeout);
  }
}

} // namespace cafmq::planned_work_test
