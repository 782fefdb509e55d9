#include <doctest/doctest.h>
#include <set>

#include "runtime/testing/simulation/simulated_cluster.hpp"
#include "runtime/testing/simulation/simulated_sessions.hpp"

namespace cafmq::simulation::simulated_balancer_test {

using addresses = std::set<std::string>;

TEST_CASE("simulated_balancer: a name server is used from one health check to the next") {
  simulated_cluster cluster;
  cluster.add_client("shop");
  for (const auto* name : {"a", "b", "c"})
    cluster.add_name_server(name);
  for (const auto* name : {"a", "b", "c"})
    REQUIRE_FALSE(cluster.start(name));
  const auto used = [&] {
    addresses all;
    for (int turn = 0; turn < 3; ++turn)
      all.insert(cluster.balancer.route("shop", proxy_address));
    return all;
  };
  cluster.balancer.start_health_checks();
  cluster.freeze("a");
  cluster.change_link("b", "shop", [](link_state& link) { link.is_cut = true; });
  CHECK(used().size() == 3);
  cluster.system.advance(simulated_balancer::check_interval);
  CHECK(used() == addresses{"c:9876"});
  cluster.freeze("a", false);
  cluster.system.advance(simulated_balancer::check_interval);
  CHECK(used() == addresses{"a:9876", "c:9876"});
}

} // namespace cafmq::simulation::simulated_balancer_test
