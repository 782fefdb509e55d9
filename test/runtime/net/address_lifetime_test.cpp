#include <doctest/doctest.h>

#include "runtime/net/address_lifetime.hpp"

namespace cafmq::test::address_lifetime_test {

TEST_CASE("address_lifetime: a name is looked up after 10 s, and all are dialed after 10 minutes") {
  const auto at = [](int seconds) {
    return address_lifetime::time_point{std::chrono::seconds{seconds}};
  };
  const address_lifetime known{at(0), at(100)};
  CHECK(known.due_check("broker-a.example:10911", at(109)) == address_check::none);
  CHECK(known.due_check("broker-a.example:10911", at(110)) == address_check::lookup);
  CHECK(known.due_check("broker-a.example:10911", at(600)) == address_check::dial);
  for (const auto* address : {"127.0.0.1:10911", "[::1]:10911"}) {
    CHECK(known.due_check(address, at(599)) == address_check::none);
    CHECK(known.due_check(address, at(600)) == address_check::dial);
  }
}

} // namespace cafmq::test::address_lifetime_test
