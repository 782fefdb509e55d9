#include <chrono>
#include <doctest/doctest.h>
#include <vector>

#include "actors/broker/groups/producer_memberships.hpp"

namespace cafmq::producer_memberships_test {

using namespace std::chrono_literals;
using names = std::vector<group_name>;

TEST_CASE("producer_memberships: a client has the groups of its recent heartbeats") {
  const producer_memberships::time_point start{};
  producer_memberships table{3};
  table.add({"a"}, {"shop"}, start, 2min);
  table.add({"a"}, {"billing"}, start, 2min);
  table.add({"b"}, {"audit"}, start + 2min, 2min);
  CHECK(table.groups_of({"a"}) == names{{"billing"}, {"shop"}});
  CHECK(table.groups_of({"c"}).empty());
  SUBCASE("the others expire") { table.add({"a"}, {"shop"}, start + 3min, 2min); }
  SUBCASE("the oldest gives way at the limit") {
    table.add({"a"}, {"shop"}, start + 2min, 2min);
    table.add({"c"}, {"shop"}, start + 2min, 2min);
  }
  CHECK(table.groups_of({"a"}) == names{{"shop"}});
  CHECK(table.groups_of({"b"}) == names{{"audit"}});
}

} // namespace cafmq::producer_memberships_test
