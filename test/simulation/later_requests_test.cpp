#include <doctest/doctest.h>

#include "messages/name_server.hpp"
#include "messages/wire/unknown_message.hpp"
#include "runtime/testing/simulation/simulated_cluster.hpp"

namespace later_requests_test {

using namespace cafmq;

TEST_CASE("each server refuses a request of a later release, and keeps running") {
  simulation::simulated_cluster cluster;
  cluster.add_name_server("names");
  cluster.add_controller("controller");
  broker_config config;
  config.store = simulation::small_store();
  cluster.add_broker("a", config);
  for (const auto* name : {"names", "controller", "a"})
    REQUIRE_FALSE(cluster.start(name));
  const auto check = [&](const auto& server) {
    cluster.system.send(server, unknown_message{"later_notice"});
    const auto response =
      cluster.system.ask<broker_registered>(server, unknown_message{"later_request"});
    REQUIRE_FALSE(response);
    CHECK(code_of(response.error()) == errc::not_supported);
  };
  check(cluster.name_server("names"));
  check(cluster.controller("controller"));
  check(cluster.broker("a"));
}

} // namespace later_requests_test
