#include <doctest/doctest.h>

#include "actors/broker/producer_group/producer_group_actor.hpp"
#include "actors/broker/protocol/lag_messages.hpp"
#include "config/broker_config.hpp"
#include "messages/admin/group_summary.hpp"
#include "messages/groups.hpp"
#include "support/deterministic_system.hpp"

using namespace std::chrono_literals;

namespace cafmq::producer_group_actor_test {
namespace {

struct fixture {
  test::deterministic_system system;
  producer_group_handle group =
    spawn_producer_group(system.system(), producer_group_settings_of(broker_config{}), {"g"});
  test::probe producer = system.spawn_probe();

  void join() {
    CHECK(system.ask_from<group_joined>(producer, group, join_producer_group{{"g"}, {"p"}}));
  }
  std::int32_t members() { return system.ask<group_summary>(group, get_group_summary{})->members; }
};

TEST_CASE_FIXTURE(fixture, "producer_group: a member is out at once when its process ends") {
  join();
  join();
  CHECK(members() == 1);
  system.kill(producer);
  CHECK(members() == 0);
}

TEST_CASE_FIXTURE(fixture, "producer_group: a silent member is out after 120 s and a scan") {
  join();
  system.advance(119s);
  CHECK(members() == 1);
  system.advance(12s);
  CHECK(members() == 0);
  join(); // and may come back
  CHECK(members() == 1);
}

TEST_CASE_FIXTURE(fixture, "producer_group: a client that comes back under its name is let in") {
  join();
  auto again = system.spawn_probe();
  const join_producer_group request{{"g"}, {"p"}};
  CHECK(system.ask_from<group_joined>(again, group, request));
  CHECK(members() == 1);
  CHECK(producer.received<member_replaced>().size() == 1);
  auto late = system.ask_from<group_joined>(producer, group, request);
  CHECK(code_of(late.error()) == errc::already_member);
  CHECK(again.received<member_replaced>().empty());
  system.kill(producer);
  CHECK(members() == 1);
  system.kill(again);
  CHECK(members() == 0);
}

TEST_CASE("producer_group: members are asked for heartbeats that keep them alive") {
  test::deterministic_system system;
  broker_config config;
  config.channel_expired_timeout = 3s;
  auto group = spawn_producer_group(system.system(), producer_group_settings_of(config), {"g"});
  auto joined = system.ask<group_joined>(group, join_producer_group{{"g"}, {"p"}});
  REQUIRE(joined);
  CHECK(joined->heartbeat > 0ms);
  CHECK(joined->heartbeat <= 1s);
}

TEST_CASE_FIXTURE(fixture, "producer_group: who leaves is out, and its death is nothing new") {
  join();
  CHECK(system.ask_from<group_left>(producer, group, leave_producer_group{{"g"}, {"p"}}));
  CHECK(members() == 0);
  system.kill(producer);
  CHECK(members() == 0);
}

} // namespace
} // namespace cafmq::producer_group_actor_test
