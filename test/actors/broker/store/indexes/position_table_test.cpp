#include <doctest/doctest.h>
#include <map>
#include <random>

#include "actors/broker/store/indexes/position_table.hpp"

namespace cafmq::position_table_test {

TEST_CASE("position_table: it has each entry until its time, and none that was truncated") {
  struct kept {
    std::uint64_t hash;
    wall_time_ms until;
  };
  std::mt19937_64 chance{1};
  position_table table;
  std::map<std::int64_t, kept> model;
  std::int64_t end = 0;
  for (wall_time_ms now = 1'000'000; now < 1'200'000; now += 1'000) {
    for (int i = 0; i < 200; ++i, ++end) {
      const kept one{chance(), now + static_cast<wall_time_ms>(chance() % 20'000)};
      table.add(one.hash, {end}, one.until, now);
      model[end] = one;
    }
    if (chance() % 10 == 0) {
      table.truncate({end -= 50});
      for (auto gone = model.lower_bound(end); gone != model.end(); gone = model.erase(gone))
        REQUIRE_FALSE(table.contains_any({&gone->second.hash, 1}));
    }
    if (chance() % 3 == 0) table.expire_some(now);
    std::erase_if(model, [=](const auto& one) { return one.second.until < now; });
    REQUIRE(std::ranges::all_of(model, [&](const auto& one) {
      return table.contains_any(std::array{std::uint64_t{1}, one.second.hash})
             && table.find(one.second.hash) == std::vector{log_position{one.first}};
    }));
  }
  table.expire_some(2'000'000);
  CHECK(table.size() == 0);
  CHECK(table.bytes() == 0);
}

TEST_CASE("position_table: an entry takes at most 32 bytes, also while others expire") {
  std::mt19937_64 chance{2};
  position_table table;
  constexpr std::int64_t per_second = 2'000, window = 50;
  for (std::int64_t second = 1; second <= 3 * window; ++second) {
    for (std::int64_t i = 0; i < per_second; ++i)
      table.add(chance(), {second * per_second + i}, (second + window) * 1'000, second * 1'000);
    if (second >= 10)
      REQUIRE(std::cmp_less_equal(table.bytes(), 32 * per_second * std::min(second, window)));
  }
}

TEST_CASE("position_table: of many entries with one hash, the newest stay") {
  position_table table;
  for (std::int64_t i = 0; i < 1'000; ++i)
    table.add(7, {i}, 5'000, 1'000);
  table.expire_some(1'000);
  const auto found = table.find(7);
  REQUIRE(found.size() == position_table::same_hash_max);
  CHECK(table.size() == found.size());
  CHECK(found.front().value == 999);
  CHECK(found.back().value == 1'000 - std::ssize(found));
}

} // namespace cafmq::position_table_test
