#include <doctest/doctest.h>
#include <set>

#include "runtime/testing/simulation/simulated_cluster.hpp"
#include "runtime/testing/simulation/simulated_sessions.hpp"

namespace cafmq::simulation::simulated_balancer_test {

using namespace std::chrono_literals;
using addresses = std::set<std::string>;

struct three_proxies {
  three_proxies() {
    cluster.add_client("shop");
    for (const auto* name : {"a", "b", "c"})
      cluster.add_name_server(name);
    for (const auto* name : {"a", "b", "c"})
      REQUIRE_FALSE(cluster.start(name));
    cluster.balancer.start_health_checks(false);
    REQUIRE(used_after(500ms).size() == 3);
  }

  addresses used_after(std::chrono::milliseconds time) {
    cluster.system.advance(time);
    addresses all;
    for (int turn = 0; turn < 3; ++turn)
      all.insert(cluster.balancer.route("shop", proxy_address));
    return all;
  }

  simulated_cluster cluster;
};

TEST_CASE_FIXTURE(three_proxies, "simulated_balancer: a silent server is down after two timeouts") {
  cluster.freeze("a");
  cluster.change_link("b", "shop", [](link_state& link) { link.is_cut = true; });
  CHECK(used_after(2'550ms).size() == 3); // checks begin at 1 s and 2.1 s
  CHECK(used_after(100ms) == addresses{"c:9876"});
  cluster.freeze("a", false);
  CHECK(used_after(1'000ms) == addresses{"c:9876"});
  CHECK(used_after(100ms) == addresses{"a:9876", "c:9876"});
}

TEST_CASE_FIXTURE(three_proxies, "simulated_balancer: no result of a check crosses a cut link") {
  cluster.freeze("a");
  CHECK(used_after(2'000ms).size() == 3);
  cluster.change_link("a", "shop", [](link_state& link) { link.is_cut = true; });
  CHECK(used_after(2'550ms).size() == 3); // for other clients, it is down after 3.1 s
  CHECK(used_after(100ms) == addresses{"b:9876", "c:9876"});
}

TEST_CASE_FIXTURE(three_proxies, "simulated_balancer: one failed check changes nothing") {
  cluster.freeze("a");
  CHECK(used_after(1'550ms).size() == 3);
  cluster.freeze("a", false);
  for (int step = 0; step < 30; ++step)
    CHECK(used_after(100ms).size() == 3);
}

} // namespace cafmq::simulation::simulated_balancer_test
