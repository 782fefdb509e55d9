#include <doctest/doctest.h>

#include "runtime/net/refusal_log.hpp"

namespace cafmq::test::refusal_log_test {

using namespace std::chrono_literals;

TEST_CASE("refusal_log: repeats are left out, and counted in a later line") {
  refusal_log refusals;
  const refusal_log::time_point start{1h};
  CHECK(refusals.admit("10.0.0.7", "a", start) == "a");
  CHECK_FALSE(refusals.admit("10.0.0.7", "a", start + 1s));
  CHECK(refusals.admit("10.0.0.8", "a", start + 1s) == "a");
  CHECK(refusals.admit("10.0.0.7", "a", start + audit::refusal_limit::period)
        == "a (1 more were not logged)");
}

} // namespace cafmq::test::refusal_log_test
