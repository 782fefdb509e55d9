#include <doctest/doctest.h>

#include "runtime/net/dial_backoff.hpp"

namespace cafmq::test::dial_backoff_test {

using namespace std::chrono_literals;

constexpr dial_backoff::time_point now{1h};

TEST_CASE("dial_backoff: the pause doubles up to a second, and stays short for a closed port") {
  dial_backoff backoff;
  CHECK(backoff.pause_left(now).count() == 0);
  for (const int pause : {250, 500, 1'000, 1'000}) {
    backoff.record_failure(now - 3s, now, 0);
    CHECK(backoff.pause_left(now).count() == pause);
  }
  CHECK(backoff.pause_left(now + 2s).count() == 0);
  backoff.record_failure(now - 1ms, now, 0);
  CHECK(backoff.pause_left(now).count() == 100);
}

TEST_CASE("dial_backoff: jitter takes up to half off the pause") {
  const auto pause_with = [](std::uint64_t random) {
    dial_backoff backoff;
    backoff.record_failure(now - 3s, now, random);
    return backoff.pause_left(now).count();
  };
  CHECK(pause_with(1) == 249);
  CHECK(pause_with(125) == 125);
  CHECK(pause_with(126) == 250);
}

} // namespace cafmq::test::dial_backoff_test
