#include <doctest/doctest.h>
#include <set>

#include "runtime/testing/scenario/explore/durability_scenario.hpp"

namespace durability_scenario_test {

using namespace cafmq::scenario;

TEST_CASE("durability scenarios draw each damage, and write no flush, role or quorum") {
  std::set<deed> drawn;
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    const auto made = invent_durability(seed);
    CHECK(made.is_strict);
    for (const auto& broker : made.brokers)
      for (const char* key : {"flushDiskType", "brokerRole", "minInSyncReplicas"})
        CHECK(setting(broker.settings, key).empty());
    for (const auto& one : made.steps)
      drawn.insert(one.what);
  }
  for (const auto one :
       {deed::power_cut, deed::roll_back, deed::corrupt_file, deed::truncate_file, deed::restore})
    CHECK(drawn.contains(one));
}

} // namespace durability_scenario_test
