#include <doctest/doctest.h>

#include "actors/rules/site_move.hpp"
#include "support/site_replicas.hpp"

namespace site_move_test {

using namespace cafmq;
using namespace cafmq::site_replicas;
using state = broker_move::state;

TEST_CASE("site_move: a planned move asks the master, and needs it and a current learner") {
  site_view sites{{learner("west", 1)}, {master("east", 1)}};
  const auto plan = plan_move(sites, false).at(0);
  REQUIRE(plan.orders.size() == 1);
  CHECK(plan.orders[0].address == "east:1");
  CHECK(plan.orders[0].what.generation == 1);
  CHECK(!plan.orders[0].what.is_active);
  SUBCASE("behind") { sites.own[0].lag_ms = planned_lag_max_ms + 1; }
  SUBCASE("empty") { sites.own[0].lag_ms = -1; }
  SUBCASE("stopped") { sites.own[0].silent_ms = site_silence_ms; }
  SUBCASE("lost") { sites.other[0].silent_ms = site_silence_ms; }
  CHECK(plan_move(sites, false).at(0).is == state::blocked);
  CHECK(plan_move(sites, false).at(0).orders.empty());
}

TEST_CASE("site_move: a forced move promotes the running learners, and can be repeated") {
  site_view sites{{learner("west", 1), learner("west", 2), learner("west", 3)}, {}};
  sites.own[0].lag_ms = 9'000;
  sites.own[1].lag_ms = 8'000;
  sites.own[2].silent_ms = site_silence_ms;
  const auto plan = plan_move(sites, true).at(0);
  CHECK(plan.orders.size() == 2);
  CHECK(plan.missing_ms == 8'000);
  sites.own[0].role = {1, true};
  const auto again = plan_move(sites, true).at(0);
  REQUIRE(again.orders.size() == 1);
  CHECK(again.orders[0].what.generation == 1);
  sites.own[1] = master("west", 2, 1);
  CHECK(plan_move(sites, true).at(0).is == state::done);
}

TEST_CASE("site_move: minInSyncReplicas fits the running replicas, and returns to the files'") {
  auto leader = master("west", 1, 1);
  leader.replicas_min = leader.configured_replicas_min = 2;
  CHECK(fitting_replicas_min(leader, {leader}) == 1);
  leader.replicas_min = 1;
  CHECK(fitting_replicas_min(leader, {leader, learner("west", 2), learner("west", 3)}) == 2);
}

} // namespace site_move_test
