#include <caf/event_based_actor.hpp>
#include <doctest/doctest.h>
#include <set>

#include "actors/client/routing/client_actor.hpp"
#include "runtime/testing/simulation/deterministic_system.hpp"

namespace cafmq::test::silent_name_servers_test {

using namespace std::chrono_literals;

TEST_CASE("silent name servers: a client dials all within a request's time, however many") {
  for (const std::size_t count : {2U, 3U, 4U, 6U, 7U, 10U}) {
    std::set<std::string> dialed;
    simulation::deterministic_system system;
    const auto connector = system.system().spawn([&]() -> caf::behavior {
      return {[&](const connect_name_server& to) {
        dialed.insert(to.address);
        return caf::delegated<name_server_link>{}; // to nobody
      }};
    });
    client_config config;
    for (std::size_t i = 0; i < count; ++i)
      config.namesrv_addr.push_back("n" + std::to_string(i) + ":9876");
    const auto client = spawn_client(system.system(), config,
                                     caf::actor_cast<connector_handle>(connector), system.random());
    system.advance(900ms);
    CHECK(dialed.size() == 1);
    system.advance(1'600ms);
    CHECK(dialed.size() == count);
  }
}

} // namespace cafmq::test::silent_name_servers_test
