#include <algorithm>
#include <doctest/doctest.h>
#include <string>
#include <vector>

#include "messages/admin/controller_set.hpp"
#include "messages/admin/controller_status.hpp"
#include "messages/admin/settings.hpp"
#include "messages/operations.hpp"
#include "runtime/testing/simulation/simulated_cluster.hpp"

namespace controller_set_actor_test {

using namespace cafmq;
using namespace std::chrono_literals;
using names = std::vector<std::string>;

/// Three controllers, and a broker with the master "a" and the replica "b".
struct set_stage : simulation::simulated_cluster {
  names known{"c1", "c2", "c3"};
  reign first;

  set_stage() {
    add_name_server("names");
    REQUIRE_FALSE(start("names"));
    for (const auto& one : known)
      add_controller(one);
    for (const auto& one : known)
      REQUIRE_FALSE(start(one));
    broker_config config;
    config.store = simulation::small_store();
    config.broker_name = "shop";
    config.broker_role = broker_role_type::sync_master;
    config.min_in_sync_replicas = 1; // a lone replica goes on
    config.controller_addr = addresses(known);
    for (const auto* name : {"a", "b"}) {
      ++config.broker_id;
      add_broker(name, config);
      use_controllers(name, false); // its configuration keeps the first three
      REQUIRE_FALSE(start(name));
      system.advance(5s);
    }
    first = agreed();
    REQUIRE(first.master == 1);
    REQUIRE(first.in_sync.size() == 2);
  }

  names addresses(names controllers) const {
    for (auto& one : controllers)
      one = address(one);
    return controllers;
  }
  void start_joining(const std::string& name) {
    controller_config config;
    config.joins = true;
    add_controller(name, config);
    known.push_back(name);
    REQUIRE_FALSE(start(name));
  }
  controller_status status_of(const std::string& name) {
    const auto status = system.ask<controller_status>(controller(name), get_controller_status{});
    REQUIRE(status);
    return *status;
  }
  controller_set set_of(const std::string& name) {
    const auto found = system.ask<controller_set>(controller(name), get_controller_set{});
    REQUIRE(found);
    return *found;
  }
  std::string leader() {
    const auto leads = [this](const std::string& name) {
      return runs(name) && status_of(name).leader == set_of(name).id;
    };
    REQUIRE(system.advance_until([&] { return std::ranges::any_of(known, leads); }, 10s));
    return *std::ranges::find_if(known, leads);
  }
  names followers() {
    auto others = known;
    std::erase(others, leader());
    return others;
  }
  reign agreed() {
    const auto reigns = status_of(leader()).reigns;
    REQUIRE(reigns.size() == 1);
    return reigns.front();
  }

  errc refusal(const std::string& asked, const change_controllers& requested_change) {
    const auto done = system.await<controller_set>(controller(asked), requested_change, 10s);
    return done ? errc::none : code_of(done.error());
  }
  /// Then more time passes than the master's lease lasts.
  void change_to(const names& wanted) {
    const auto asked = leader();
    const auto generation = set_of(asked).generation;
    REQUIRE(refusal(asked, {generation, addresses(wanted)}) == errc::none);
    system.advance(5s);
    check_set(wanted, generation + 1);
  }
  void check_set(const names& members, std::int64_t generation) {
    for (const auto& name : members) {
      CAPTURE(name);
      const auto found = set_of(name);
      CHECK(found.generation == generation);
      names listed(found.members.size());
      std::ranges::transform(found.members, listed.begin(), &controller_member::address);
      CHECK(listed == addresses(members));
    }
  }
  void check_failover() {
    kill("a");
    system.advance(10s);
    CHECK(agreed().master == 2);
    CHECK(agreed().epoch > first.epoch);
  }
  bool uses(const std::string& name, const std::string& controllers) {
    const auto found = system.ask<broker_settings>(broker(name), get_settings{});
    return found && std::ranges::count(found->lines, "broker.controllerAddr=" + controllers) == 1;
  }
};

TEST_CASE_FIXTURE(set_stage, "controller set: it shrinks and grows, and the master stays") {
  const auto removed = followers();
  change_to({leader()});
  CHECK(agreed() == first);
  for (const auto& name : removed) {
    CHECK(set_of(name).members.empty());
    CHECK(status_of(name).problems.at(0).find("was removed") != std::string::npos);
    kill(name);
  }
  start_joining("c4");
  start_joining("c5");
  CHECK(status_of("c4").problems.at(0).find("waits") != std::string::npos);
  change_to({leader(), "c4", "c5"});
  CHECK(agreed() == first);
  kill(leader());
  system.advance(5s);
  check_failover();
}

TEST_CASE_FIXTURE(set_stage, "controller set: the leader can be removed") {
  const auto former = leader();
  change_to(followers());
  CHECK(leader() != former);
  CHECK(set_of(former).members.empty());
  CHECK(agreed() == first);
  kill(former);
  check_failover();
}

TEST_CASE_FIXTURE(set_stage, "controller set: a dead controller is replaced, and stays out") {
  const auto others = followers();
  kill(others[0]);
  start_joining("c4");
  change_to({leader(), others[1], "c4"});
  CHECK(agreed() == first);
  REQUIRE_FALSE(start(others[0]));
  system.advance(5s);
  CHECK(set_of(others[0]).members.empty());
  kill(others[1]); // the majority needs the new one
  system.advance(5s);
  check_failover();
}

TEST_CASE_FIXTURE(set_stage, "controller set: a refused change changes nothing") {
  const auto members = known;
  const auto present = addresses(members);
  const auto follower = followers().front();
  start_joining("c4");
  kill("c4");
  for (const auto& requested_change :
       {change_controllers{0, addresses(known)}, change_controllers{1, present},
        change_controllers{0, {}}, change_controllers{0, {"no port"}},
        change_controllers{0, {present[0], present[0]}}})
    CHECK(refusal(leader(), requested_change) == errc::invalid_parameter);
  CHECK(refusal(follower, {0, present}) == errc::is_slave);
  check_set(members, 0);
  CHECK(agreed() == first);
}

TEST_CASE_FIXTURE(set_stage, "controller set: a change survives restarts and a wiped disk") {
  start_joining("c4");
  const names members{"c1", "c2", "c4"};
  change_to(members);
  kill("c3");
  names restarted = members;
  bool wipes = true;
  SUBCASE("all lose power") { wipes = false; }
  SUBCASE("a former member is wiped") { restarted = {"c1"}; }
  SUBCASE("the new member is wiped") { restarted = {"c4"}; }
  power_cut(restarted, simulation::simulated_network::farewell::closed);
  for (const auto& name : restarted) {
    if (wipes) wipe(name);
    REQUIRE_FALSE(start(name));
  }
  system.advance(10s);
  check_set(members, 1);
  CHECK(agreed().master == 1);
  kill("c2"); // the majority needs both others
  system.advance(10s);
  check_failover();
}

TEST_CASE_FIXTURE(set_stage, "controller set: brokers store it, and need no former controller") {
  start_joining("c4");
  change_to({"c4"});
  CHECK(agreed() == first);
  for (const auto* name : {"c1", "c2", "c3"})
    kill(name);
  CHECK(uses("a", address("c4")));
  kill("b");
  REQUIRE_FALSE(start("b"));
  CHECK(uses("b", address("c4")));
  system.advance(10s);
  check_failover();
}

TEST_CASE_FIXTURE(set_stage, "controller set: a broker is forgotten only when no replica runs") {
  const auto forget = [this] {
    const auto done = system.await<reign>(controller(leader()), forget_reign{{"shop"}}, 1s);
    return done ? errc::none : code_of(done.error());
  };
  stop("b");
  CHECK(forget() == errc::invalid_parameter);
  stop("a");
  system.advance(5s);
  CHECK(status_of(leader()).problems.size() == 1);
  CHECK(forget() == errc::none);
  kill(leader());
  system.advance(5s);
  CHECK(status_of(leader()).problems.empty());
  CHECK(forget() == errc::broker_not_exist);
  for (const auto* name : {"a", "b"})
    REQUIRE_FALSE(start(name));
  system.advance(10s);
  CHECK(agreed().in_sync.size() == 2);
}

} // namespace controller_set_actor_test
