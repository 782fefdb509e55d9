#include <doctest/doctest.h>

#include "actors/broker/shared/replica_clocks.hpp"

namespace cafmq::replica_clocks_test {

using namespace std::chrono_literals;

constexpr wall_time_ms noon = 1'704'110'400'000;
constexpr wall_time_ms day = 86'400'000;
constexpr replica_clocks::time_point start{1h};

TEST_CASE("replica_clocks: a clock that no other has confirmed is used, but deletes nothing") {
  replica_clocks clocks;
  CHECK(clocks.corrected(noon, start) == noon);
  CHECK_FALSE(clocks.confirmed(noon, start));
  for (const auto other : {noon - day, noon + day}) {
    clocks.note(2, other, start);
    CHECK(clocks.corrected(noon, start) == noon);
    CHECK_FALSE(clocks.confirmed(noon, start));
  }
}

TEST_CASE("replica_clocks: of two clocks that disagree, the later one dates new records") {
  replica_clocks clocks;
  CHECK(clocks.store_time(noon, start) == noon);
  clocks.note(2, noon, start);
  CHECK(clocks.store_time(noon - day, start) == noon);
  CHECK(clocks.store_time(noon + day, start) == noon + day);
  CHECK(clocks.store_time(noon - 5'000, start) == noon - 5'000);
  clocks.note(3, noon, start);
  CHECK(clocks.store_time(noon + day, start) == noon);
}

TEST_CASE("replica_clocks: of two clocks that agree, the earlier one deletes") {
  replica_clocks clocks;
  clocks.note(2, noon, start);
  CHECK(clocks.confirmed(noon + 5'000, start) == noon);
  CHECK(clocks.confirmed(noon - 5'000, start) == noon - 5'000);
}

TEST_CASE("replica_clocks: one wrong clock of three changes nothing, whichever it is") {
  for (const auto error : {-day, day})
    for (int wrong = 1; wrong <= 3; ++wrong) {
      const auto time_of = [&](int replica) { return noon + (replica == wrong ? error : 0); };
      replica_clocks clocks;
      clocks.note(2, time_of(2), start);
      clocks.note(3, time_of(3), start);
      CHECK(clocks.corrected(time_of(1), start) == noon);
      CHECK(clocks.confirmed(time_of(1), start) == noon);
      // Readings go on with the monotonic clock.
      CHECK(clocks.confirmed(time_of(1) + day, start + 24h) == noon + day);
    }
}

TEST_CASE("replica_clocks: two wrong clocks of five change nothing") {
  replica_clocks clocks;
  clocks.note(2, noon + day, start);
  for (const auto replica : {3, 4, 5})
    clocks.note(replica, noon, start);
  CHECK(clocks.confirmed(noon + day, start) == noon);
}

TEST_CASE("replica_clocks: a correction of all clocks counts when the others are read again") {
  replica_clocks clocks;
  clocks.note(2, noon + day, start);
  clocks.note(3, noon + day, start);
  CHECK(clocks.corrected(noon, start) == noon + day);
  clocks.note(2, noon, start);
  CHECK(clocks.confirmed(noon, start) == noon);
}

TEST_CASE("replica_clocks: a jump of this clock counts only when another one agrees again") {
  for (const auto jumped : {noon - day, noon + day}) {
    replica_clocks clocks;
    clocks.note(2, noon, start);
    clocks.note_agreement(noon, start);
    CHECK(clocks.corrected(jumped, start) == noon);
    CHECK(clocks.store_time(jumped, start) == noon);
    clocks.note(2, jumped, start);
    clocks.note_agreement(jumped, start);
    CHECK(clocks.corrected(jumped, start) == jumped);
  }
}

} // namespace cafmq::replica_clocks_test
