#include <doctest/doctest.h>

#include "actors/broker/store/store_clock.hpp"
#include "support/faulty_directory.hpp"
#include "support/store_stage.hpp"

namespace store_clock_test {

using namespace cafmq;
using test::batch_of;
using test::numbered;
using stage = test::store_stage<test::faulty_directory>;

namespace {

constexpr wall_time_ms year = 365ll * 24 * 3600 * 1000;

std::int64_t offset_at(const stage& s, wall_time_ms time) {
  return s.store->view()->search({{"orders"}, {0}}, time, time_boundary::lower).value;
}

/// Ten messages, ten while the clock is a year ahead, and ten more.
void send_through_jump(stage& s) {
  for (int i = 0; i < 30; ++i) {
    if (i == 10) s.now += year;
    if (i == 20) s.now -= year;
    s.send(batch_of("orders", 0, {"body " + std::to_string(i)}));
    s.now += 1000;
  }
}

} // namespace

TEST_CASE("L7: store times wait out a small step back of the clock, and follow a large one") {
  store_clock clock;
  clock.start(1'000'000);
  CHECK(clock.next(1'000'500) == 1'000'500);
  CHECK(clock.next(1'000'400) == 1'000'500);
  CHECK(clock.next(1'000'500 - store_time_lead_max) == 1'000'500);
  CHECK(clock.next(1'000'499 - store_time_lead_max) == 1'000'499 - store_time_lead_max);
}

TEST_CASE("L13: a clock that jumped ahead once does not spoil later searches by time") {
  stage s;
  const auto start = s.now;
  send_through_jump(s);
  for (const bool restarted : {false, true}) {
    CAPTURE(restarted);
    if (restarted) s.open();
    const auto receipt = s.send(batch_of("orders", 0, {"now"}));
    CHECK(receipt.store_timestamp <= s.now);
    CHECK(offset_at(s, start) == 0);
    CHECK(offset_at(s, start + 5'000) == 5);
    // Nobody knows when those of the jump were really stored: after what came before it.
    CHECK(offset_at(s, start + 15'000) == 10);
    CHECK(offset_at(s, start + 25'020) == 25);
    CHECK(offset_at(s, s.now) == s.store->view()->max({{"orders"}, {0}}).value);
  }
}

TEST_CASE("L13: a start whose last message is from the future goes on with the clock's time") {
  stage s;
  s.now += year;
  s.send(batch_of("orders", 0, {"future"}));
  REQUIRE(s.store->close());
  s.now -= year;
  s.open();
  CHECK(s.send(batch_of("orders", 0, {"now"})).store_timestamp < s.now);
}

TEST_CASE("L3: a checkpoint from the time of a jump vouches for nothing that comes later") {
  stage s;
  s.now += year;
  s.send(batch_of("orders", 0, {"future"}));
  auto job = s.store->start_flush(true); // under way while the clock is set right
  s.now -= year;
  s.send(batch_of("quiet", 0, {"the only one"}));
  REQUIRE(sync(job));
  s.store->finish_flush(job, {});
  for (int i = 0; i < 60; ++i) { // several segments
    s.send(batch_of("orders", 0, {"body " + std::to_string(i)}));
    s.now += 1000;
  }
  s.open();
  CHECK(s.bodies("quiet", 0) == std::vector<std::string>{"the only one"});
  CHECK(s.bodies("orders", 0, 1) == numbered(0, 60));
}

} // namespace store_clock_test
