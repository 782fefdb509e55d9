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
  CHECK(std::abs(found.minute - 60 * per_second) <= per_second);
  CHECK(std::abs(found.hour - 3'600 * per_second) <= per_second);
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

TEST_CASE("rate_meter: a burst within one second leaves each span in its time") {
  rate_meter meter;
  const rate_meter::time_point start{};
  for (int i = 0; i < 500; ++i)
    meter.add(1, start + i * 1ms);
  CHECK(meter.in_last(1min, start + 59s) == 500);
  CHECK(meter.in_last(1min, start + 61s) == 0);
  meter.add(3, start + 2h);
  const auto found = meter.counts(start + 2h);
  CHECK(found.hour == 3);
  CHECK(found.day == 503);
  CHECK(meter.counts(start + 27h).day == 0);
  CHECK(meter.total() == 503);
}
