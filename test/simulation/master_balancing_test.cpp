// The controllers spread the masters of three broker names over three machines.

#include <algorithm>
#include <caf/actor_cast.hpp>
#include <doctest/doctest.h>

#include "messages/admin/controller_status.hpp"
#include "messages/admin/promotion.hpp"
#include "messages/admin/setting_changes.hpp"
#include "messages/controlling.hpp"
#include "messages/operations.hpp"
#include "runtime/testing/simulation/simulated_cluster.hpp"

namespace cafmq::master_balancing_test {

using namespace std::chrono_literals;

/// The process "b2" is replica 2 of broker b, on machine 2. All masters start on machine 1.
struct three_machines : simulation::simulated_cluster {
  static constexpr const char* controllers[] = {"controller-1", "controller-2", "controller-3"};

  explicit three_machines(bool balances = true) {
    add_name_server("names");
    REQUIRE_FALSE(start("names"));
    controller_config election;
    election.balance_masters = balances;
    for (const auto* name : controllers)
      add_controller(name, election);
    for (const auto* name : controllers)
      REQUIRE_FALSE(start(name));
    broker_config config;
    config.store = simulation::small_store();
    config.broker_role = broker_role_type::sync_master;
    config.min_in_sync_replicas = 2;
    for (config.broker_id = 1; config.broker_id <= 3; ++config.broker_id) {
      config.machine_name = std::to_string(config.broker_id);
      for (const auto* name : {"a", "b", "c"}) {
        config.broker_name = name;
        add_broker(name + config.machine_name, config);
        REQUIRE_FALSE(start(name + config.machine_name));
      }
      system.advance(4s);
    }
    REQUIRE(masters_after(0s) == "111");
  }

  std::string leader() {
    for (const auto* name : controllers)
      if (runs(name))
        if (const auto own = status_of(name); own.leader == own.id) return name;
    FAIL("the controllers have no leader");
    return {};
  }
  controller_status status_of(const std::string& name) {
    const auto status = system.ask<controller_status>(controller(name), get_controller_status{});
    REQUIRE(status);
    return *status;
  }
  /// The machines of the masters of a, b and c.
  std::string masters_after(std::chrono::seconds time) {
    system.advance(time);
    std::string machines;
    for (const auto& one : status_of(leader()).reigns)
      machines += std::to_string(one.master);
    return machines;
  }
  template <class Request>
  void order(const Request& request) {
    REQUIRE(system.await<reign>(caf::actor_cast<caf::actor>(controller(leader())), request, 10s));
  }
};

TEST_CASE("balancing: masters spread once, and only with the setting") {
  CHECK(three_machines{false}.masters_after(60s) == "111");
  three_machines cluster;
  CHECK(cluster.masters_after(20s) == "111");
  CHECK(cluster.masters_after(20s) == "231");
  const auto spread = cluster.status_of(cluster.leader()).reigns;
  cluster.kill(cluster.leader());
  cluster.system.advance(70s);
  CHECK((cluster.status_of(cluster.leader()).reigns == spread));
}

TEST_CASE("balancing: an operator's choice outlasts the controller leader, but not the master") {
  three_machines cluster;
  cluster.order(promote_member{{"a"}, 1}); // the master already
  cluster.order(promote_member{{"b"}, 2});
  cluster.system.advance(2s);
  cluster.order(promote_member{{"b"}, 1});
  cluster.kill(cluster.leader());
  CHECK(cluster.masters_after(80s) == "112");
  cluster.kill("a1");
  cluster.system.advance(5s);
  REQUIRE_FALSE(cluster.start("a1"));
  CHECK(cluster.masters_after(45s) == "312");
}

TEST_CASE("balancing: a switchover for a restart pauses it, and pins nothing") {
  three_machines cluster;
  for (const auto* name : {"a", "b", "c"})
    cluster.order(promote_member{{name}, 2, false});
  CHECK(cluster.masters_after(290s) == "222");
  CHECK(cluster.masters_after(25s) == "132");
}

TEST_CASE("balancing: nothing moves while replicas restart in turn") {
  three_machines cluster;
  for (const auto* name : {"c2", "c3", "b2", "b3"}) {
    cluster.stop(name);
    REQUIRE_FALSE(cluster.start(name));
    CHECK(cluster.masters_after(20s) == "111");
  }
  CHECK(cluster.masters_after(25s) == "231");
}

TEST_CASE("balancing: a master with a stopped replica stays") {
  three_machines cluster;
  cluster.kill("a3");
  CHECK(cluster.masters_after(50s) == "123");
}

TEST_CASE("balancing: the masters of a drain stay") {
  three_machines cluster;
  REQUIRE(cluster.system.await<settings_changed>(caf::actor_cast<caf::actor>(cluster.broker("a1")),
                                                 change_settings{{"drainTo=b"}}, 5s));
  CHECK(cluster.masters_after(70s) == "112");
}

} // namespace cafmq::master_balancing_test
