#include <doctest/doctest.h>
#include <random>

#include "runtime/net/site_greeting.hpp"

namespace site_greeting_test {

using namespace cafmq;

TEST_CASE("site_greeting: a client that is passed on earns no trust, even from loopback") {
  for (const std::string line : {"client 127.0.0.1 4000 1\n", "proxy 10.0.0.7 1 0\n"}) {
    const auto greeting = site_greeting::read(line);
    REQUIRE(greeting);
    CHECK(greeting->text() == line);
    CHECK(!greeting->client.is_own_machine);
  }
  CHECK(site_greeting::read("follow\n"));
  for (const char* line : {"", "follow", "follow me\n", "client\n", "client host 1 0\n",
                           "client 10.0.0.7 70000 0\n", "client 10.0.0.7 1 9\n", "native\n"})
    CHECK(!site_greeting::read(line));
}

TEST_CASE("site_greeting: a mutated line is refused, or means what it says") {
  std::mt19937 random{1};
  int accepted = 0;
  for (int i = 0; i < 20'000; ++i) {
    std::string line = "client 10.0.0.7 4000 1\n";
    for (auto left = 1 + random() % 2; left > 0; --left)
      line.replace(random() % line.size(), random() % 2, random() % 3, static_cast<char>(random()));
    const auto greeting = site_greeting::read(line);
    if (greeting && greeting->text() != line) FAIL(line);
    accepted += greeting ? 1 : 0;
  }
  CHECK(accepted > 100);
  CHECK(accepted < 10'000);
}

} // namespace site_greeting_test
