#include <array>
#include <doctest/doctest.h>
#include <set>

#include "runtime/testing/scenario/explore/dice.hpp"

using cafmq::scenario::dice;

TEST_CASE("dice: roll the same on every machine") {
  // The standard says that this engine begins with 14514284786278117030 from this seed.
  CHECK(dice{5489}.between(0, 999'999) == 117'030);
  CHECK(dice{5489}.between(-5, 4) == -5);
}

TEST_CASE("dice: keep to their range, and reach all of it") {
  dice random{1};
  std::set<std::int64_t> seen;
  for (int i = 0; i < 1'000; ++i)
    seen.insert(random.between(-2, 3));
  CHECK(seen == std::set<std::int64_t>{-2, -1, 0, 1, 2, 3});
  CHECK_FALSE(random.chance(0));
  CHECK(random.chance(100));
}

TEST_CASE("dice: choose one of a few") {
  dice random{1};
  const std::array<int, 3> choices{4, 5, 6};
  std::set<int> seen;
  for (int i = 0; i < 100; ++i) {
    seen.insert(random.one_of(choices));
    seen.insert(random.one_of({7, 8}));
  }
  CHECK(seen == std::set<int>{4, 5, 6, 7, 8});
}
