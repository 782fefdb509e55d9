#include <doctest/doctest.h>

#include "runtime/testing/scenario/real/held_bytes.hpp"

using namespace cafmq::scenario;
using namespace std::chrono_literals;

TEST_CASE("held_bytes: bytes arrive when they are due, and never before earlier ones") {
  const held_bytes::time_point start{};
  held_bytes held;
  CHECK_FALSE(held.next_arrival());
  held.add("slow", start + 50ms);
  held.add("quick", start + 10ms);
  CHECK(held.next_arrival() == start + 50ms);
  CHECK(held.arrived(start + 49ms).empty());
  CHECK(held.arrived(start + 50ms) == "slow");
  held.take(2);
  CHECK(held.arrived(start + 50ms) == "ow");
  CHECK(held.size() == 7);
  held.take(2);
  CHECK(held.arrived(start + 50ms) == "quick");
  held.take(5);
  CHECK(held.empty());
}

TEST_CASE("travel_time: each loss of a packet doubles the wait for the next repetition") {
  std::int64_t losses = 0;
  const auto percent = [&] { return losses-- > 0 ? 0 : 99; };
  const link_state lossy{false, 5ms, 10};
  CHECK(travel_time(lossy, percent) == 5ms);
  losses = 1;
  CHECK(travel_time(lossy, percent) == 205ms);
  losses = 3;
  CHECK(travel_time(lossy, percent) == 5ms + 200ms + 400ms + 800ms);
  CHECK(travel_time({false, 0ms, 100}, percent) < 30s); // it ends
  CHECK(travel_time({}, percent) == 0ms);
}
