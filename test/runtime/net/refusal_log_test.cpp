#include <doctest/doctest.h>

#include "runtime/net/refusal_log.hpp"

namespace cafmq::test::refusal_log_test {

using namespace std::chrono_literals;

TEST_CASE("refusal_log: repeats and floods are left out for a minute, and then counted") {
  refusal_log refusals;
  const refusal_log::time_point start{1h};
  CHECK(refusals.admit("a", start) == "a");
  CHECK_FALSE(refusals.admit("a", start + 59s));
  CHECK(refusals.admit("a", start + 60s) == "a (1 more were not logged)");
  std::size_t logged = 1;
  for (int i = 0; i < 1'000; ++i)
    logged += refusals.admit(std::to_string(i), start + 61s).has_value() ? 1 : 0;
  CHECK(logged == refusal_log::lines_per_minute_max);
  CHECK(refusals.admit("b", start + 120s) == "b (937 more were not logged)");
}

} // namespace cafmq::test::refusal_log_test
