#include <doctest/doctest.h>

#include "runtime/system/busy_poll.hpp"

namespace cafmq::test::busy_poll_test {
namespace {

int polls_among(int waits, busy_poll& policy, bool responses_are_quick) {
  int polls = 0;
  for (int i = 0; i < waits; ++i) {
    if (!policy.is_due()) continue;
    ++polls;
    policy.record(responses_are_quick);
  }
  return polls;
}

TEST_CASE("busy_poll: it polls for quick responses, rarely for slow ones, and notices a change") {
  busy_poll policy;
  CHECK(polls_among(1'000, policy, true) == 1'000);
  CHECK(polls_among(100'000, policy, false) < 120);
  CHECK(polls_among(2 * busy_poll::skipped_max, policy, true) >= busy_poll::skipped_max);
}

} // namespace
} // namespace cafmq::test::busy_poll_test
