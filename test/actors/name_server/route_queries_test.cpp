#include <doctest/doctest.h>

#include "actors/name_server/name_server_actor.hpp"
#include "messages/name_server_local.hpp"
#include "support/deterministic_system.hpp"

using namespace std::chrono_literals;

namespace cafmq::route_queries_test {
namespace {

struct fixture {
  fixture() {
    for (const auto* broker : {"a", "b"}) {
      enter(broker, 1, 0);
      enter(broker, 2, 2);
    }
  }

  /// Each broker name has the topic `all`, and a topic of its own name.
  void enter(const std::string& broker, int replica, std::int64_t id) {
    const auto address = broker + ":" + std::to_string(replica);
    register_broker request{{"c"}, {broker}, id, address, {1, 1}, {}, address, ++epoch};
    request.topics.emplace_back().topic.value = "all";
    request.topics.emplace_back().topic.value = broker;
    const auto& sender = senders.try_emplace(address, system.spawn_probe()).first->second;
    REQUIRE(system.ask_from<broker_registered>(sender, name_server, request));
  }

  void query(const std::string& topic, bool awaits_master = true) {
    system.request_then<ordered_route>(caf::actor_cast<local_name_server_handle>(name_server),
                                       get_ordered_route{{topic}, {}, awaits_master},
                                       [=, this](const caf::expected<ordered_route>& found) {
                                         REQUIRE(found);
                                         const auto& addresses =
                                           found->route.brokers.front().addresses;
                                         masters[topic] =
                                           addresses.contains(0) ? addresses.at(0) : "none";
                                       });
    system.advance(1ms);
  }

  std::map<std::string, std::string> masters; ///< of the first broker name in each response
  test::deterministic_system system;
  name_server_handle name_server = spawn_name_server(system.system(), {});
  std::map<std::string, test::probe> senders;
  std::int64_t epoch = 0;
};

} // namespace

TEST_CASE_FIXTURE(fixture, "route queries: a response waits for the new master") {
  enter("a", 1, 1);
  query("all");
  query("%RETRY%new");
  CHECK(masters.empty());
  query("b");
  query("a", false);
  CHECK(masters["b"] == "b:1");
  CHECK(masters["a"] == "none");
  enter("a", 2, 0);
  system.advance(1ms);
  CHECK(masters["all"] == "a:2");
  CHECK(masters["%RETRY%new"] == "a:2");
}

TEST_CASE_FIXTURE(fixture, "route queries: the wait ends, also if further masters leave") {
  enter("a", 1, 1);
  query("all");
  system.advance(1'400ms);
  enter("b", 1, 1);
  CHECK(masters.empty());
  system.advance(100ms);
  CHECK(masters["all"] == "none");
  query("a");
  CHECK(masters["a"] == "none");
}

} // namespace cafmq::route_queries_test
