#include <doctest/doctest.h>
#include <map>
#include <string>

#include "messages/admin/controller_status.hpp"
#include "messages/admin/promotion.hpp"
#include "messages/replica_state.hpp"
#include "runtime/testing/simulation/simulated_cluster.hpp"

namespace controller_actor_test {

using namespace cafmq;
using namespace std::chrono_literals;

namespace {

const broker_name name{"broker-a"};

/// Three controllers, and members of one broker name that are probes: they report as brokers do.
struct controller_stage {
  simulation::simulated_cluster cluster;
  struct member {
    simulation::probe keeper;
    report_member report;
    std::optional<member_told> told{};
  };
  std::map<std::int64_t, member> members;

  controller_stage() {
    for (const auto* one : controllers)
      cluster.add_controller(one);
    for (const auto* one : controllers)
      CHECK_FALSE(cluster.start(one));
  }
  static constexpr const char* controllers[] = {"c1", "c2", "c3"};

  void add(std::int64_t id, bool waits_for_copies = true) {
    report_member report;
    report.broker = name;
    report.member = id;
    report.address = std::to_string(id) + ":1";
    report.copy_id = "disk " + std::to_string(id);
    report.waits_for_copies = waits_for_copies;
    report.life = "life";
    members.insert_or_assign(id, member{cluster.system.spawn_probe(), report});
  }
  void kill(std::int64_t id) {
    cluster.system.kill(members.at(id).keeper);
    members.erase(id);
  }

  /// The controller that leads; empty: none does.
  std::string leader() {
    for (const auto* one : controllers) {
      if (!cluster.runs(one)) continue;
      const auto status =
        cluster.system.ask<controller_status>(cluster.controller(one), get_controller_status{});
      if (status && status->leader == status->id) return one;
    }
    return {};
  }
  controller_handle leading() {
    REQUIRE(cluster.system.advance_until([&] { return !leader().empty(); }, 10s));
    return cluster.controller(leader());
  }

  /// All members report for a while, as often as brokers do.
  void run(std::chrono::milliseconds duration) {
    for (auto left = duration; left > 0ms; left -= 500ms) {
      for (auto& [id, one] : members)
        for (const auto* controller : controllers)
          if (cluster.runs(controller)) report(one, controller);
      cluster.system.advance(500ms);
    }
  }
  void report(member& from, const std::string& controller) {
    auto answer = cluster.system.request_from<replica_directive>(
      from.keeper, cluster.controller(controller), report_replica{from.report, {}, {}});
    cluster.system.advance(20ms);
    if (!answer.done()) return;
    if (const auto told = answer.get()) from.told = told->told;
  }
  reign now() {
    const auto status = cluster.system.ask<controller_status>(leading(), get_controller_status{});
    REQUIRE(status);
    return status->reigns.empty() ? reign{} : status->reigns.front();
  }
  void put_in_sync(std::vector<std::int64_t> ids) {
    const auto agreed = now();
    std::vector<std::string> disks;
    for (const auto id : ids)
      disks.push_back("disk " + std::to_string(id));
    REQUIRE(cluster.system.await<reign>(
      leading(), change_in_sync{name, agreed.epoch, agreed.revision, std::move(ids), disks}, 1s));
  }
};

} // namespace

TEST_CASE("controller: members get a master, and at once another one when its process ends") {
  controller_stage stage;
  stage.leading();
  stage.add(1);
  stage.add(2);
  stage.run(2s);
  CHECK(stage.now().master == 1);
  CHECK(stage.members.at(1).told->lease == 2s);
  CHECK(stage.members.at(2).told->reign.master == 1);
  const auto first_epoch = stage.now().epoch;
  stage.put_in_sync({1, 2});
  stage.kill(1);
  stage.cluster.system.advance(100ms);
  CHECK(stage.now().master == 2);
  const auto news = stage.members.at(2).keeper.last<replica_directive>();
  REQUIRE(news);
  CHECK(news->told.reign.epoch == first_epoch + 1);
}

TEST_CASE("controller: what was agreed on outlives the leading controller, and all of them") {
  controller_stage stage;
  stage.leading();
  stage.add(1);
  stage.add(2);
  stage.run(2s);
  stage.put_in_sync({1, 2});
  const auto before = stage.now();
  stage.cluster.kill(stage.leader());
  CHECK(stage.now() == before);
  stage.run(5s);
  CHECK(stage.now() == before);
  for (const auto* one : stage.controllers)
    stage.cluster.kill(one);
  for (const auto* one : stage.controllers)
    REQUIRE_FALSE(stage.cluster.start(one));
  CHECK(stage.now() == before);
}

TEST_CASE("controller: a leader that is stopped has a successor before any election timeout") {
  controller_stage stage;
  stage.leading();
  for (int round = 0; round < 4; ++round) {
    stage.run(2s);
    const auto former = stage.leader();
    stage.cluster.stop(former);
    stage.cluster.system.advance(controller_config{}.election_timeout / 10);
    REQUIRE_FALSE(stage.leader().empty());
    REQUIRE_FALSE(stage.cluster.start(former));
  }
}

TEST_CASE("controller: a silent master is replaced when its lease is out") {
  controller_stage stage;
  stage.leading();
  stage.add(1, false);
  stage.add(2, false);
  stage.run(2s);
  stage.put_in_sync({1, 2});
  stage.kill(1);
  stage.run(1s);
  CHECK(stage.now().master == 1);
  stage.run(2s);
  CHECK(stage.now().master == 2);
}

TEST_CASE("controller: a master is asked to hand over, and its successor follows when it resigns") {
  controller_stage stage;
  const auto leading = stage.leading();
  auto& system = stage.cluster.system;
  stage.add(1);
  stage.add(2);
  stage.run(2s);
  CHECK(code_of(system.ask<reign>(leading, promote_member{name, 2}).error())
        == errc::invalid_parameter);
  stage.put_in_sync({1, 2});
  const auto promoted = system.request<reign>(leading, promote_member{name, 2});
  const auto order = stage.members.at(1).keeper.last<hand_over>();
  REQUIRE(order);
  CHECK(order->successor == 2);
  CHECK_FALSE(promoted.done());
  const auto resigned = system.await<reign>(leading, resign{name, order->epoch, 2}, 1s);
  REQUIRE(resigned);
  CHECK(resigned->master == 2);
  REQUIRE(promoted.done());
  CHECK(promoted.get()->master == 2);
  CHECK(code_of(system.await<reign>(leading, resign{name, order->epoch, 2}, 1s).error())
        == errc::invalid_parameter);
  const auto late = system.await<reign>(leading, promote_member{name, 1}, 10s);
  CHECK(code_of(late.error()) == errc::request_timeout); // nobody obeys here
}

TEST_CASE("controller: without a majority nothing is decided, and the status says what to do") {
  controller_stage stage;
  const auto leader = (stage.leading(), stage.leader());
  for (const auto* one : stage.controllers)
    if (one != leader) stage.cluster.kill(one);
  stage.cluster.system.advance(5s);
  const auto status = stage.cluster.system.ask<controller_status>(stage.cluster.controller(leader),
                                                                  get_controller_status{});
  REQUIRE(status);
  CHECK(status->leader == 0);
  REQUIRE(status->problems.size() == 1);
  CHECK(status->problems[0].find("A majority of the controllers must run") != std::string::npos);
}

} // namespace controller_actor_test
