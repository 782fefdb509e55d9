#include <algorithm>
#include <doctest/doctest.h>
#include <map>
#include <stdexcept>

#include "runtime/testing/scenario/test_cluster.hpp"

namespace cafmq::test_cluster_test {
namespace {

using namespace std::chrono_literals;

/// A listener that counts how often each body came.
struct body_count {
  std::map<std::string, int> bodies;

  push_consumer::listener listener() {
    return [this](std::span<const received_message> messages) {
      for (const auto& one : messages)
        ++bodies[std::string{one.body()}];
      return consume_status::success;
    };
  }
  int of(const std::string& body) const {
    const auto found = bodies.find(body);
    return found == bodies.end() ? 0 : found->second;
  }
};

TEST_CASE("test_cluster: every message is consumed, whatever happens to a broker") {
  test_cluster cluster{{.brokers = 2}};
  cluster.create_topic("orders");
  body_count billing;
  cluster.consume("billing", "orders", billing.listener());
  for (int i = 0; i < 20; ++i) {
    if (i == 10) cluster.kill("broker-a");
    cluster.send({{"orders"}, "order " + std::to_string(i)});
  }
  cluster.pass(10s);
  cluster.start("broker-a");
  cluster.settle();
  INFO(cluster.history());
  CHECK(billing.bodies.size() == 20);
}

TEST_CASE("test_cluster: what waited for a dead consumer is consumed once by the next one") {
  test_cluster cluster;
  cluster.create_topic("orders", 1);
  body_count billing;
  cluster.consume("billing", "orders", billing.listener());
  cluster.settle();
  cluster.kill("billing");
  for (int i = 0; i < 20; ++i)
    cluster.send({{"orders"}, std::to_string(i)});
  cluster.start("billing");
  cluster.settle();
  for (int i = 0; i < 20; ++i)
    CHECK(billing.of(std::to_string(i)) == 1);
}

TEST_CASE("test_cluster: a consumer that dies at work gets the message again") {
  test_cluster cluster;
  cluster.create_topic("orders");
  body_count billing;
  cluster.consume({.name = "billing", .topic = "orders", .takes = 50ms}, billing.listener());
  cluster.send({{"orders"}, "two chairs"});
  REQUIRE(cluster.pass_until([&] { return billing.of("two chairs") == 1; }, 10s));
  cluster.kill("billing");
  cluster.pass(1s);
  cluster.start("billing");
  cluster.settle();
  CHECK(billing.of("two chairs") == 2);
}

TEST_CASE("test_cluster: an orderly consumer gets a queue's messages one after the other") {
  test_cluster cluster;
  cluster.create_topic("orders", 1);
  std::string seen;
  cluster.consume({.name = "billing",
                   .topic = "orders",
                   .settings = {.from = consume_from::first_offset, .orderly = true}},
                  [&](std::span<const received_message> orders) {
                    const std::string body{orders.front().body()};
                    if (body == "b" && orders.front().reconsume_times() == 0)
                      return consume_status::reconsume_later;
                    seen += body;
                    return consume_status::success;
                  });
  for (const char* body : {"a", "b", "c"})
    cluster.send({{"orders"}, body});
  cluster.settle();
  CHECK(seen == "abc");
}

TEST_CASE("test_cluster: members of a group share its messages, and take over from the dead") {
  test_cluster cluster;
  cluster.create_topic("orders");
  body_count first, second;
  consumer_config settings;
  settings.consumer_group = "billing";
  settings.from = consume_from::first_offset;
  cluster.consume({.name = "billing-1", .topic = "orders", .settings = settings}, first.listener());
  cluster.consume({.name = "billing-2", .topic = "orders", .settings = settings},
                  second.listener());
  cluster.pass(1s);
  for (int i = 0; i < 8; ++i)
    cluster.send({{"orders"}, std::to_string(i)});
  cluster.settle();
  CHECK(first.bodies.size() == 4);
  CHECK(second.bodies.size() == 4);
  cluster.kill("billing-1");
  for (int i = 8; i < 16; ++i)
    cluster.send({{"orders"}, std::to_string(i)});
  cluster.settle();
  CHECK(second.bodies.size() >= 12);
}

TEST_CASE("test_cluster: a listener may send, wait, and kill a broker") {
  test_cluster cluster{{.brokers = 2}};
  cluster.create_topic("orders");
  cluster.create_topic("bills");
  int kills = 0;
  cluster.consume("billing", "orders", [&](std::span<const received_message> orders) {
    if (kills++ == 0) cluster.kill(orders.front().broker());
    cluster.pass(20ms);
    cluster.send({{"bills"}, "for " + std::string{orders.front().body()}});
    return consume_status::success;
  });
  body_count bills;
  cluster.consume("post", "bills", bills.listener());
  cluster.send({{"orders"}, "two chairs"});
  cluster.pass(5s);
  cluster.start("broker-a");
  cluster.start("broker-b");
  cluster.settle();
  INFO(cluster.history());
  CHECK(bills.of("for two chairs") >= 1);
}

TEST_CASE("test_cluster: a listener that throws gets its message again") {
  test_cluster cluster;
  cluster.create_topic("orders");
  int tries = 0;
  cluster.consume("billing", "orders", [&](std::span<const received_message> orders) {
    CHECK(orders.front().reconsume_times() == tries);
    if (++tries < 3) throw std::runtime_error("no paper");
    return consume_status::success;
  });
  cluster.send({{"orders"}, "two chairs"});
  cluster.settle();
  CHECK(tries == 3);
  CHECK(cluster.history().find("no paper") != std::string::npos);
}

TEST_CASE("test_cluster: sends tell what became of them") {
  test_cluster cluster;
  cluster.create_topic("orders");
  CHECK(cluster.send({{"orders"}, "a"}, "ada").queue().broker.value == "broker-a");
  cluster.cut("test", "broker-a");
  CHECK(cluster.try_send({{"orders"}, "b"}).code() == errc::outcome_unknown);
  CHECK_THROWS_AS(cluster.send({{"orders"}, "c"}), std::runtime_error);
  cluster.heal("test", "broker-a");
  int stored = 0;
  cluster.send_async({{"orders"}, "d"}, [&](result<send_result> how) { stored += how ? 1 : 0; });
  CHECK(stored == 0);
  cluster.settle();
  CHECK(stored == 1);
}

TEST_CASE("test_cluster: one seed gives one history") {
  const auto play = [](std::uint64_t seed) {
    test_cluster cluster{{.brokers = 2, .seed = seed}};
    cluster.create_topic("orders");
    body_count billing;
    cluster.consume("billing", "orders", billing.listener());
    for (int i = 0; i < 10; ++i)
      cluster.send_async({{"orders"}, std::to_string(i)});
    cluster.pass(2ms);
    cluster.kill("broker-b");
    cluster.pass(10s);
    return cluster.history();
  };
  CHECK(play(7) == play(7));
}

TEST_CASE("test_cluster: disks fill up, and lose what was not synced") {
  test_cluster cluster{{.broker_settings = {"flushDiskType=SYNC_FLUSH"}}};
  cluster.create_topic("orders");
  cluster.send({{"orders"}, "a"});
  cluster.fill_disk("broker-a");
  CHECK_FALSE(cluster.try_send({{"orders"}, "b"}));
  cluster.free_disk("broker-a");
  cluster.pass(1min);
  cluster.send({{"orders"}, "c"});
  cluster.power_cut({"broker-a"});
  cluster.start("broker-a");
  body_count billing;
  cluster.consume("billing", "orders", billing.listener());
  cluster.settle();
  CHECK(billing.of("a") == 1);
  CHECK(billing.of("c") == 1);
}

TEST_CASE("test_cluster: a broker comes back with an empty disk") {
  test_cluster cluster{{.brokers = 2}};
  cluster.create_topic("orders");
  body_count billing;
  cluster.consume("billing", "orders", billing.listener());
  CHECK_THROWS_AS(cluster.wipe_disk("broker-a"), std::runtime_error);
  cluster.send({{"orders"}, "a"});
  cluster.settle();
  cluster.kill("broker-a");
  cluster.wipe_disk("broker-a");
  cluster.start("broker-a");
  cluster.lose("test", "broker-b", 20);
  cluster.send({{"orders"}, "b"});
  cluster.settle();
  CHECK(billing.of("a") == 1);
  CHECK(billing.of("b") == 1);
}

TEST_CASE("test_cluster: says what is wrong") {
  test_cluster cluster;
  const auto quiet = [](std::span<const received_message>) { return consume_status::success; };
  CHECK_THROWS_WITH(cluster.kill("broker-b"),
                    "there is no broker-b in the test cluster, only broker-a and name-server-a");
  CHECK_THROWS_AS(cluster.kill("test"), std::invalid_argument);
  CHECK_THROWS_AS(cluster.consume("broker-a", "orders", quiet), std::invalid_argument);
  CHECK_THROWS_AS((test_cluster{{.brokers = 0}}), std::invalid_argument);
  cluster.create_topic("orders");
  cluster.consume("billing", "orders", quiet);
  cluster.settle();
  cluster.kill("billing");
  cluster.send({{"orders"}, "a"});
  CHECK_THROWS_AS(cluster.settle(10s), std::runtime_error);
}

} // namespace
} // namespace cafmq::test_cluster_test
