#include <doctest/doctest.h>

#include "messages/replication_status.hpp"
#include "runtime/console/readiness.hpp"

namespace readiness_test {

using namespace cafmq;

node_figures slave(std::int64_t behind_bytes, broker_duty duty = broker_duty::following) {
  node_figures figures;
  auto& replication = figures.broker.emplace().status.emplace().replication;
  replication.duty = duty;
  replication.behind_bytes = behind_bytes;
  return figures;
}

TEST_CASE("readiness: a slave is ready from when it has caught up until it falls far behind") {
  const broker_config config;
  web::readiness probe{config};
  CHECK(probe.obstacle(slave(-1)) == "the slave is not connected to its master");
  CHECK(probe.obstacle(slave(512)) == "the slave is 512 B behind its master");
  CHECK(probe.obstacle(slave(0)).empty());
  CHECK(probe.obstacle(slave(512)).empty());
  CHECK_FALSE(probe.obstacle(slave(config.ha_slave_fallbehind_max + 1)).empty());
  CHECK_FALSE(probe.obstacle(slave(512)).empty());
}

TEST_CASE("readiness: a name server does not wait for a controller whose disk is stalled") {
  web::readiness ready{broker_config{}};
  node_figures found;
  found.silent = {"controller"};
  std::chrono::milliseconds waited{0};
  const auto look = [&](std::chrono::milliseconds patience) {
    waited += patience;
    return found;
  };
  SUBCASE("next to a name server") {
    found.cluster.emplace();
    CHECK(ready.probe(look).empty());
    CHECK(waited.count() < 500);
    CHECK(ready.obstacle(found) == "the controller does not respond");
  }
  SUBCASE("alone") {
    CHECK(ready.probe(look) == "the controller does not respond");
    CHECK(waited.count() == 1'000);
  }
}

TEST_CASE("readiness: with controllers a slave is ready only if it can be elected") {
  broker_config config;
  config.controller_addr = {"127.0.0.1:9878"};
  web::readiness probe{config};
  CHECK(probe.obstacle(slave(0)) == "the slave is not in sync, so it cannot become the master");
  auto in_sync = slave(512);
  in_sync.broker->is_in_sync = true;
  CHECK(probe.obstacle(in_sync).empty());
}

TEST_CASE("readiness: an acting master is ready unless it has never copied anything") {
  web::readiness probe{broker_config{}};
  auto acting = slave(-1, broker_duty::acting);
  CHECK_FALSE(probe.obstacle(acting).empty());
  acting.broker->oldest_stored = 1'000;
  CHECK(probe.obstacle(acting).empty());
}

} // namespace readiness_test
