#include <doctest/doctest.h>
#include <future>
#include <string>
#include <vector>

#include "actors/gateway/client_registry.hpp"

namespace cafmq::client_registry_test {

TEST_CASE("client_registry: sessions of several threads enter, list and leave at once") {
  constexpr int threads = 4;
  constexpr int clients = 200;
  gateway::client_registry registry;
  const auto work = [&](int thread) {
    bool is_whole = true;
    for (int i = 0; i < clients; ++i) {
      const client_id client{std::to_string(thread * clients + i)};
      registry.enter(client, {{}, client.value, {}});
      for (const auto& [name, entry] : registry.all())
        is_whole = is_whole && entry.address == name.value;
      if (i % 2 == 0) registry.leave(client, {});
    }
    return is_whole;
  };
  std::vector<std::future<bool>> running;
  running.reserve(threads);
  for (int thread = 0; thread < threads; ++thread)
    running.push_back(std::async(std::launch::async, work, thread));
  for (auto& one : running)
    CHECK(one.get());
  CHECK(registry.all().size() == std::size_t{threads} * clients / 2);
}

TEST_CASE("client_registry: an entry ends with its registration") {
  const auto registry = std::make_shared<gateway::client_registry>();
  {
    const gateway::client_registry::registration registered{registry, {"client"}, {}};
    registry->enter({"client"}, {});
    CHECK(registry->all().size() == 1);
  }
  CHECK(registry->all().size() == 0);
}

TEST_CASE("client_registry: a heartbeat says more than an announcement") {
  gateway::client_registry registry;
  const client_software announced{"CPP", "CafMQ 1.3.0"};
  registry.announce({"host@1#77"}, announced);
  CHECK(registry.software_of({"host@1#77"}) == announced);
  CHECK(registry.software_of({"host@1#77#2"}) == announced);
  CHECK(registry.software_of({"host@1#78"}) == client_software{});
  registry.enter({"host@1#77"}, {{}, {}, {}, 317, {}, "GO", "4.5.2"});
  CHECK(registry.software_of({"host@1#77"}) == client_software{"GO", "4.5.2"});
}

TEST_CASE("client_registry: announcements that are not repeated make room for new ones") {
  gateway::client_registry registry;
  const client_software java{"JAVA", "5.2.2"};
  registry.announce({"gone"}, java);
  for (std::size_t i = 0; i < 2 * gateway::client_registry::announced_max; ++i) {
    if (i % 10'000 == 0) registry.announce({"alive"}, java);
    registry.announce({std::to_string(i)}, java);
  }
  CHECK(registry.software_of({"alive"}) == java);
  CHECK(registry.software_of({"gone"}) == client_software{});
}

} // namespace cafmq::client_registry_test
