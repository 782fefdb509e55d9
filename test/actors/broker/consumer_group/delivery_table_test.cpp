#include <doctest/doctest.h>

#include "actors/broker/consumer_group/delivery_table.hpp"
#include "actors/rules/renewals.hpp"
#include "support/failed_assertion.hpp"

namespace cafmq::delivery_table_test {

using namespace std::chrono_literals;
using offsets = delivery_table::offsets;

struct stage {
  static constexpr std::uint32_t own = 7, other = 8;
  static constexpr wall_time_ms wall = 1'000'000;
  delivery_table table;
  delivery_table::time_point now{1h};

  /// Each message has its own message group. Returns the number of the delivery; 0: none.
  std::int32_t deliver(std::int64_t offset, std::uint32_t holder, std::uint32_t attempt = 0) {
    delivery_table::response to{{.invisible = 30s, .attempt = attempt, .holder = holder}, now};
    const auto order = static_cast<std::uint32_t>(offset + 1);
    if (table.is_hidden({offset}) || !table.may_go(to, order, {offset})) return 0;
    table.deliver(to, {offset}, {}, order);
    return to.deliveries.at(0);
  }
  bool settle(std::int64_t offset, pop_outcome outcome, std::chrono::milliseconds after = {}) {
    return table.settle({{}, {}, 0, {offset}, 1}, outcome, after, now);
  }
};

TEST_CASE_FIXTURE(stage, "delivery_table: a consumer reclaims its messages, and nobody else") {
  for (const auto offset : {0, 1, 2, 3})
    REQUIRE(deliver(offset, own, 5) == 1);
  REQUIRE(deliver(4, other) == 1);
  REQUIRE(settle(1, pop_outcome::again, renewed_invisible));
  REQUIRE(settle(2, pop_outcome::again, 1min)); // a backoff
  SUBCASE("at the same leader") {}
  SUBCASE("at the next one") {
    for (const auto& one : std::exchange(table, {}).saved(now, wall))
      table.restore(one, now, wall);
  }
  const auto hidden = table.saved(now, wall);
  CHECK(table.reclaim(own, {{3}}) == offsets{{0}, {1}});
  CHECK(table.saved(now, wall) == hidden);
  CHECK(table.reclaim(own, {{3}}).empty());
  CHECK(deliver(0, other) == 0);
  CHECK(deliver(0, own, 6) == 1);
  CHECK(settle(0, pop_outcome::done));
  table.expire(now += 30s);
  CHECK(deliver(1, other) == 1);
}

TEST_CASE_FIXTURE(
  stage, "delivery_table: a repeated attempt gets its messages, and they are not counted") {
  REQUIRE(deliver(0, own, 5) == 1);
  CHECK(table.repeat(6).empty());
  CHECK(table.repeat(5) == offsets{{0}});
  CHECK(deliver(0, own, 6) == 0);
  CHECK(deliver(0, own, 5) == 1);
  CHECK_FALSE(table.is_dead({0}, 2));
  CHECK(table.is_dead({0}, 1));
}

TEST_CASE_FIXTURE(stage,
                  "delivery_table: a second delivery of a hidden message fails an assertion") {
  REQUIRE(deliver(0, own) == 1);
  delivery_table::response to{{.holder = other}, now};
  CHECK(test::fails_assertion("!is_hidden(offset)", [&] { table.deliver(to, {0}, {}, 1); }));
}

} // namespace cafmq::delivery_table_test
