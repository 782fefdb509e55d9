#include <doctest/doctest.h>
#include <memory>

#include "messages/admin/group_changes.hpp"
#include "messages/admin/group_list.hpp"
#include "support/virtual_cluster.hpp"

using namespace std::chrono_literals;

namespace cafmq::group_views_test {
namespace {

using test::listener_script;
using test::virtual_cluster;

const std::vector<subscription> all_orders{{{"orders"}, "*", 0}};

consumer_config billing() {
  consumer_config config;
  config.consumer_group = "billing";
  config.from = consume_from::first_offset;
  return config;
}

/// As an operator sees the group.
struct watched_cluster : virtual_cluster {
  watched_cluster() {
    start_broker();
    create_topic("orders", 1);
  }
  group_description look() {
    auto answer = system.request<group_description>(broker(), describe_group{{"billing"}, true});
    system.advance(200ms);
    REQUIRE(answer.succeeded());
    return *answer.get();
  }
  group_summary listed() {
    auto answer = system.request<group_list>(broker(), list_groups{true});
    system.advance(200ms);
    REQUIRE(answer.succeeded());
    REQUIRE(answer.get()->groups.size() == 1);
    return answer.get()->groups[0];
  }
};

TEST_CASE_FIXTURE(
  watched_cluster,
  "simulation: a healthy group shows no lag, though it commits every five seconds") {
  consume("m1", billing(), all_orders);
  system.advance(10s);
  for (int i = 0; i < 20; ++i) {
    send_many("orders", 50, 1);
    system.advance(700ms);
    CHECK(look().summary.lag == 0);
  }
}

TEST_CASE_FIXTURE(
  watched_cluster,
  "simulation: a queue whose listener hangs is stuck, and its oldest message known") {
  auto script = std::make_shared<listener_script>();
  consume("m1", billing(), all_orders, script);
  system.advance(10s);
  script->hangs = true;
  const auto sent_at = system.wall_now();
  send_many("orders", 5, 1);
  system.advance(30s);
  CHECK(listed().stuck_queues == 0);
  system.advance(30s);
  const auto summary = listed();
  CHECK(summary.lag == 5);
  CHECK(summary.waiting_since == sent_at);
  CHECK(summary.stuck_queues == 1);
  CHECK(summary.silent_members == 0);
}

TEST_CASE_FIXTURE(watched_cluster, "simulation: a frozen member is found within seconds") {
  consume("m1", billing(), all_orders);
  system.advance(10s);
  silence("m1");
  send_many("orders", 5, 1);
  look();
  system.advance(5s);
  CHECK(listed().silent_members == 1);
}

TEST_CASE_FIXTURE(watched_cluster,
                  "simulation: after a restart the lag of a group without members is still shown") {
  auto consumer = consume("m1", billing(), all_orders);
  send_many("orders", 5, 1);
  system.advance(10s);
  close(consumer);
  send_many("orders", 3, 1);
  stop_broker();
  start_broker();
  CHECK(listed().lag == 3);
  CHECK(listed().members == 0);
}

TEST_CASE_FIXTURE(watched_cluster, "simulation: a group that was deleted begins anew") {
  auto consumer = consume("m1", billing(), all_orders);
  send_many("orders", 5, 1);
  system.advance(10s);
  auto refused = system.ask<group_deleted>(broker(), delete_group{{"billing"}});
  CHECK(code_of(refused.error()) == errc::no_permission);
  close(consumer);
  log.clear();
  REQUIRE(system.ask<group_deleted>(broker(), delete_group{{"billing"}}));
  SUBCASE("at once") {}
  SUBCASE("after a power cut") {
    power_cut();
    start_broker();
  }
  consume("m2", billing(), all_orders);
  system.advance(10s);
  CHECK(log.size() == 5);
}

} // namespace
} // namespace cafmq::group_views_test
