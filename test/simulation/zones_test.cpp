#include "messages/name_server_local.hpp"
#include "simulation/live_stage.hpp"

namespace cafmq::zones_test {

using live_testing::live_stage;
using live_testing::texts;

TEST_CASE_FIXTURE(live_stage,
                  "zones: a client gets the masters of its zone, and brokers without a master") {
  const auto brokers_for = [&](const std::string& zone) {
    const auto found = system.ask<ordered_route>(name_server("names"),
                                                 get_ordered_route{{auto_create_topic_key}, zone});
    REQUIRE(found);
    CHECK(found->route.queues.size() == found->route.brokers.size());
    const auto stand_in =
      system.ask<ordered_route>(name_server("names"), get_ordered_route{{"%RETRY%new"}, zone});
    REQUIRE(stand_in);
    CHECK(stand_in->route.brokers == found->route.brokers);
    texts names;
    for (const auto& one : found->route.brokers)
      names.push_back(one.broker.value);
    return names;
  };
  config.zone_name = "north";
  add("n");
  config.zone_name = "south";
  add("s");
  config.broker_name = "n";
  config.broker_id = 1;
  config.broker_role = broker_role_type::slave;
  add("n-slave");
  CHECK(brokers_for("") == texts{"a", "b", "n", "s"});
  CHECK(brokers_for("NORTH") == texts{"n"});
  CHECK(brokers_for("south") == texts{"s"});
  CHECK(brokers_for("west").empty());
  kill("n");
  system.advance(std::chrono::seconds{1});
  CHECK(brokers_for("south") == texts{"n", "s"});
  CHECK(brokers_for("west") == texts{"n"});
}

} // namespace cafmq::zones_test
