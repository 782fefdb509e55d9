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
  CHECK(plan.loss.lag_ms == 8'000);
  sites.own[0].role = {1, true};
  const auto again = plan_move(sites, true).at(0);
  REQUIRE(again.orders.size() == 1);
  CHECK(again.orders[0].what.generation == 1);
  sites.own[1] = master("west", 2, 1);
  CHECK(plan_move(sites, true).at(0).is == state::done);
}

TEST_CASE("site_move: a loss follows from log positions, and none is claimed without a handover") {
  using extent = move_loss::extent;
  site_view sites{{learner("west", 1)}, {master("east", 1)}};
  const auto loss = [&] { return plan_move(sites, true).at(0).loss; };
  auto &own = sites.own[0], &other = sites.other[0];
  own.lag_ms = 0;
  CHECK(loss().is == extent::at_least);
  other.log_end = log_position{1'300};
  CHECK(loss().bytes == 300);
  other.role = {1, false, {other.epoch, other.log_end}};
  CHECK(loss().is == extent::exact);
  own.log_end = other.log_end;
  CHECK(loss().is == extent::none);
  --own.epoch; // its log was never compared with that one
  CHECK(loss().is == extent::at_least);
  own.log_end = {};
  CHECK(loss().is == extent::all);
  own = master("west", 1);
  other = master("east", 1, 1);
  CHECK(loss().is == extent::diverged);
}

TEST_CASE("site_move: before it forces, it waits for a lagging learner that still copies") {
  site_view sites{{learner("west", 1)}, {master("east", 1)}};
  sites.own[0].lag_ms = 60'000;
  CHECK(plan_patient_move(sites).at(0).orders.at(0).address == "east:1");
  sites.own[0].problem = "the other site cannot be reached";
  CHECK(plan_patient_move(sites).at(0).is == state::blocked);
}

TEST_CASE("site_move: a handover is taken back only while its master runs and nobody took over") {
  site_view sites{{learner("west", 1)}, {learner("east", 1, 1)}};
  sites.other[0].role.handover = {7, {2'000}};
  const auto back = plan_rollback(sites);
  CHECK(back.fences.at(0).address == "west:1");
  CHECK(back.returns.at(0).what.generation == 2);
  SUBCASE("stopped") { sites.other[0].silent_ms = site_silence_ms; }
  SUBCASE("taken over") { sites.own[0].role = {1, true}; }
  CHECK(plan_rollback(sites).returns.empty());
}

TEST_CASE("site_move: a repeated move first ends a rollback that was interrupted") {
  site_view sites{{learner("west", 1, 2), learner("west", 2)}, {learner("east", 1, 1)}};
  sites.other[0].role.handover = {7, {2'000}};
  const auto only_order = [&] {
    const auto orders = plan_move(sites, false).at(0).orders;
    REQUIRE(orders.size() == 1);
    CHECK(orders[0].what.generation == 2);
    return std::pair{orders[0].address, orders[0].what.is_active};
  };
  CHECK(only_order() == std::pair{std::string{"west:2"}, false});
  sites.own[1].role.generation = 2;
  CHECK(only_order() == std::pair{std::string{"east:1"}, true});
}

TEST_CASE("site_move: a name that has moved returns to one that the old site still serves") {
  site_view sites{{master("west", 1, 1), learner("west", 2)},
                  {learner("east", 1, 1), master("east", 2)}};
  sites.own[1].broker = sites.other[1].broker = broker_name{"broker-b"};
  sites.own[1].silent_ms = site_silence_ms;
  const auto orders = plan_return(sites);
  REQUIRE(orders.size() == 1);
  CHECK(orders[0].address == "west:1");
  CHECK(orders[0].what.generation == 2);
  CHECK(!orders[0].what.is_active);
  SUBCASE("no learner") { sites.other[0].silent_ms = site_silence_ms; }
  SUBCASE("no master") { sites.other[1].is_master = false; }
  CHECK(plan_return(sites).empty());
}

TEST_CASE("site_move: minInSyncReplicas fits the running replicas, and returns to the files'") {
  auto leader = master("west", 1, 1);
  CHECK(running_replicas(leader, {leader}) == 1);
  CHECK(running_replicas(leader, {leader, learner("west", 2), learner("west", 3)}) == 3);
}

} // namespace site_move_test
