#include <atomic>
#include <doctest/doctest.h>
#include <mutex>
#include <set>
#include <stdexcept>

#include "runtime/testing/scenario/test_cluster.hpp"
#include "support/places.hpp"

namespace cafmq::test_cluster_test {
namespace {

using namespace std::chrono_literals;

TEST_CASE("test_cluster: on real time brokers are processes that die and come back") {
  std::mutex mutex;
  std::set<std::string> billed;
  test_cluster cluster{{.brokers = 2, .real_time = true, .program = cafmq::test::program}};
  cluster.create_topic("orders");
  cluster.consume("billing", "orders", [&](std::span<const received_message> orders) {
    const std::lock_guard lock{mutex};
    billed.insert(std::string{orders.front().body()});
    return consume_status::success;
  });
  for (int i = 0; i < 20; ++i) {
    if (i == 10) cluster.kill("broker-a");
    cluster.send({{"orders"}, "order " + std::to_string(i)});
  }
  cluster.start("broker-a");
  cluster.settle(30s);
  INFO(cluster.history());
  const std::lock_guard lock{mutex};
  CHECK(billed.size() == 20);
}

TEST_CASE("test_cluster: on real time links fail, and consumers leave and come back") {
  std::atomic<int> billed{0};
  test_cluster cluster{{.real_time = true, .program = cafmq::test::program}};
  cluster.create_topic("orders", 1);
  cluster.consume("billing", "orders", [&](std::span<const received_message>) {
    ++billed;
    return consume_status::success;
  });
  cluster.send({{"orders"}, "a"});
  cluster.settle(30s);
  CHECK(billed == 1);
  cluster.stop("billing");
  cluster.cut("test", "broker-a");
  std::atomic<int> outcomes{0};
  cluster.send_async({{"orders"}, "b"}, [&](result<send_result>) { ++outcomes; });
  cluster.pass(50ms);
  CHECK(outcomes == 0);
  cluster.heal("test", "broker-a");
  CHECK(cluster.pass_until([&] { return outcomes == 1; }, 30s));
  cluster.start("billing");
  cluster.settle(30s);
  CHECK(billed == 2);
  CHECK_THROWS_AS(cluster.kill("billing"), std::runtime_error);
  CHECK_THROWS_AS(cluster.fill_disk("broker-a"), std::invalid_argument);
}

TEST_CASE("test_cluster: another replica takes over from a killed master") {
  for (const bool is_real : {false, true}) {
    CAPTURE(is_real);
    std::mutex guard;
    std::set<std::string> bodies;
    test_cluster cluster{{.real_time = is_real, .program = test::program, .replicas = 3}};
    cluster.create_topic("orders");
    cluster.send({{"orders"}, "before"});
    cluster.kill(cluster.master_of("broker-a"));
    CHECK(cluster.master_of("broker-a") != "broker-a");
    cluster.consume("billing", "orders", [&](auto messages) {
      const std::lock_guard lock{guard};
      bodies.emplace(messages.front().body());
      return consume_status::success;
    });
    cluster.send({{"orders"}, "after"});
    cluster.settle();
    CHECK(bodies == std::set<std::string>{"after", "before"});
  }
}

} // namespace
} // namespace cafmq::test_cluster_test
