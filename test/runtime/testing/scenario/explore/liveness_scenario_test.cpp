#include <doctest/doctest.h>
#include <set>

#include "runtime/testing/scenario/explore/liveness_scenario.hpp"
#include "runtime/testing/scenario/liveness_scope.hpp"
#include "runtime/testing/scenario/story_file.hpp"

namespace cafmq::scenario::liveness_scenario_test {

TEST_CASE("liveness scenarios: they are valid, and each kind of fault is left in place") {
  std::set<deed> last_faults;
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    CAPTURE(seed);
    const auto made = invent_liveness(seed);
    const auto read = read_story(write_story(made), "file");
    CHECK(to_lines(read.faults) == "");
    CHECK(read.what == made);
    REQUIRE(made.pause_max);
    CHECK(made.lasts > made.steps.back().at + *made.pause_max);
    last_faults.insert(made.steps.back().what);
  }
  for (const auto fault : {deed::kill, deed::power_cut, deed::freeze, deed::cut, deed::fill_disk,
                           deed::stall_disk, deed::move_clock})
    CHECK(last_faults.contains(fault));
}

} // namespace cafmq::scenario::liveness_scenario_test
