#include <doctest/doctest.h>

#include "actors/broker/store/slow_requests.hpp"

using namespace cafmq;
using namespace std::chrono_literals;

TEST_CASE("slow_requests: a limit of 0 finds nothing slow") {
  CHECK(slow_requests{100ms}.is_slow(101ms));
  CHECK_FALSE(slow_requests{100ms}.is_slow(100ms));
  CHECK_FALSE(slow_requests{0ms}.is_slow(1h));
}

TEST_CASE("slow_requests: a line in five seconds, with the number of those that got none") {
  const slow_requests::clock::time_point start{1h};
  slow_requests sends{100ms};
  CHECK(sends.next_line(start) == 0);
  CHECK_FALSE(sends.next_line(start + 1s));
  CHECK_FALSE(sends.next_line(start + 4'999ms));
  CHECK(sends.next_line(start + 5s) == 2);
  CHECK(sends.next_line(start + 20s) == 0);
}
