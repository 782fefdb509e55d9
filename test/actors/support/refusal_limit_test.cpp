#include <doctest/doctest.h>

#include "actors/support/refusal_limit.hpp"

namespace refusal_limit_test {

using cafmq::audit::refusal_limit;

TEST_CASE("refusal_limit: a flood is counted, and hides no other host") {
  refusal_limit limit;
  const auto start = refusal_limit::time_point{} + std::chrono::hours{1};
  CHECK(limit.advance(start) == 0);
  CHECK(limit.admit("a", "wrong secret"));
  CHECK_FALSE(limit.admit("a", "wrong secret"));
  std::size_t lines = 1;
  for (int i = 0; i < 100; ++i)
    lines += limit.admit("a", std::to_string(i)) ? 1 : 0;
  CHECK(lines == refusal_limit::lines_per_host);
  std::size_t hosts = 1;
  for (int i = 0; i < 100; ++i)
    hosts += limit.admit(std::to_string(i), "wrong secret") ? 1 : 0;
  CHECK(hosts == refusal_limit::hosts_max);
  CHECK(limit.advance(start + refusal_limit::period / 2) == 0);
  CHECK(limit.advance(start + refusal_limit::period) == 202 - 10 - 19);
  CHECK(limit.admit("a", "wrong secret"));
}

} // namespace refusal_limit_test
