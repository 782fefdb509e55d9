#include <doctest/doctest.h>
#include <map>
#include <string>

#include "actors/broker/consumer_group/consumer_group_actor.hpp"
#include "config/broker_config.hpp"
#include "messages/groups.hpp"
#include "support/deterministic_system.hpp"

using namespace std::chrono_literals;

namespace cafmq::group_deaths_test::group_deaths_test {
namespace {

TEST_CASE("C15 consumer_group: a hundred histories of deaths leave every queue with a survivor") {
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    CAPTURE(seed);
    test::deterministic_system system{seed};
    auto chance = system.random();
    auto host = system.spawn_probe();
    auto nobody = system.spawn_probe();
    auto group = spawn_consumer_group(system.system(), consumer_group_settings_of(broker_config{}),
                                      {{"g"},
                                       {},
                                       nobody.as<metadata_store_handle>(),
                                       host.as<local_broker_handle>(),
                                       [](const local_queue&) { return queue_bounds{}; },
                                       system.clock()});
    std::map<std::string, test::probe> living;
    topic_queues_changed news{{"orders"}, {}};
    for (std::int32_t i = 0; i < 6; ++i)
      news.queues.push_back({{"orders"}, {"broker-a"}, {i}});
    for (int step = 0; step < 12; ++step) {
      auto client = std::string(1, static_cast<char>('a' + chance() % 4));
      if (auto known = living.find(client); known != living.end() && chance() % 2 == 0) {
        system.kill(known->second);
        living.erase(known);
      } else {
        if (known == living.end()) known = living.emplace(client, system.spawn_probe()).first;
        local_join request;
        request.group = {"g"};
        request.client = {client};
        request.subscriptions = {{{"orders"}, "*", 0}};
        REQUIRE(system.ask_from<group_joined>(known->second, group, request));
      }
      system.send(group, news);
      system.advance(std::chrono::milliseconds(chance() % 8'000)); // nobody is silent for 120 s
    }
    system.advance(21s); // all who would not release have lost
    std::map<local_queue, int> owners;
    for (const auto& [client, probe] : living) {
      auto newest = probe.last<queue_assignment>();
      REQUIRE(newest);
      for (const auto& assigned : newest->queues)
        ++owners[assigned.queue];
    }
    if (living.empty()) continue;
    CHECK(owners.size() == 6);
    for (const auto& [which, count] : owners)
      CHECK(count == 1);
  }
}

} // namespace
} // namespace cafmq::group_deaths_test::group_deaths_test
