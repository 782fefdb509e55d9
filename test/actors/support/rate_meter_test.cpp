#include <doctest/doctest.h>

#include "actors/support/rate_meter.hpp"

using namespace cafmq;
using namespace std::chrono_literals;

TEST_CASE("rate_meter: a steady stream, counted each second for a day") {
  rate_meter meter;
  const rate_meter::time_point start{};
  CHECK(meter.in_last(1min, start) == 0);
  constexpr int per_second = 7;
  auto now = start;
  for (std::int64_t second = 0; second <= 24 * 3'600; ++second) {
    now = start + std::chrono::seconds{second};
    meter.count(second * per_second, now);
  }
  const auto found = meter.counts(now);
  CHECK(found.minute >= 60 * per_second);
  CHECK(found.minute < 70 * per_second);
  CHECK(found.hour >= 3'600 * per_second);
  CHECK(found.hour < 4'200 * per_second);
  CHECK(found.day == 24 * 3'600 * per_second);
}

TEST_CASE("rate_meter: what was counted before the first look is not new") {
  rate_meter meter;
  const rate_meter::time_point start{};
  meter.count(1'000, start);
  meter.count(1'005, start + 1s);
  CHECK(meter.in_last(1h, start + 2s) == 5);
  CHECK(meter.in_last(1h, start + 10h) == 0);
}
