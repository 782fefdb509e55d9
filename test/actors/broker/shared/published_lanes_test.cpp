#include <doctest/doctest.h>

#include "actors/broker/shared/published_lanes.hpp"

namespace cafmq::published_lanes_test {

TEST_CASE("published_lanes: a group has its counts only while it is in a family") {
  const group_name parent{"billing"}, lane{"canary"};
  const auto family = std::make_shared<lane_family>(lane_family{parent});
  family->lanes[lane].parent = parent;
  published_lanes published;
  const auto deliver = [](published_lanes::activity& one) { one.delivered.add(3, {}); };
  published.update(lane, deliver);
  published.set_family(parent, family);
  published.set_family(lane, family);
  published.update(lane, deliver);
  published.set_problem(parent, "blocked");
  for (const auto& asked : {group_name{}, parent, lane}) {
    const auto rows = published.rows(asked, {});
    REQUIRE(rows.size() == 2);
    CHECK(rows[0].problem == "blocked");
    CHECK(rows[1].delivered.total == 3);
  }
  CHECK(published.rows({"other"}, {}).empty());
  published.set_family(lane, nullptr);
  published.set_family(lane, family);
  CHECK(published.rows(lane, {}).back().delivered.total == 0);
}

} // namespace cafmq::published_lanes_test
