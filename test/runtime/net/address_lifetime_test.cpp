#include <doctest/doctest.h>

#include "runtime/net/address_lifetime.hpp"

namespace cafmq::test::address_lifetime_test {

TEST_CASE("address_lifetime: only a name is dialed again soon") {
  CHECK(address_lifetime("broker-a.example:10911").count() == 10);
  CHECK(address_lifetime("127.0.0.1:10911").count() == 600);
  CHECK(address_lifetime("[::1]:10911").count() == 600);
}

} // namespace cafmq::test::address_lifetime_test
