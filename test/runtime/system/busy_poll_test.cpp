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
  busy_poll policy{std::chrono::microseconds{200}};
  CHECK(polls_among(1'000, policy, true) == 1'000);
  CHECK(polls_among(100'000, policy, false) < 120);
  CHECK(polls_among(2 * busy_poll::skipped_max, policy, true) >= busy_poll::skipped_max);
}

} // namespace
TEST_CASE("busy_poll: it is off by its setting, and under a quota of less than two cores") {
  using namespace std::chrono_literals;
  CHECK_FALSE(busy_poll(0us).is_due());
  CHECK_FALSE(busy_poll(50us, 1'999).is_due());
  CHECK(busy_poll(50us, 2'000).is_due());
  CHECK(busy_poll(50us).limit() == 50us);
}

} // namespace cafmq::test::busy_poll_test
