#include <doctest/doctest.h>

#include "actors/broker/store/sealed/expiry_scope.hpp"
#include "support/retention_stage.hpp"

namespace expiry_scope_test {

using namespace cafmq;
using namespace cafmq::test;

TEST_CASE_FIXTURE(retention_stage, "expiry_scope: a round visits all queues only after a change") {
  expiry_scope scope;
  consumer_positions positions{groups};
  const auto visited = [&](std::size_t count_max = SIZE_MAX) {
    const auto& contents = *store->contents();
    scope.begin_round(contents, store->begin(), positions, now);
    std::size_t count = 0;
    for (; count < count_max; ++count) {
      const auto queue = scope.current(contents);
      if (!queue) break;
      scope.advance(contents, *queue, positions, clock_jumps{}, now);
    }
    return count;
  };
  send(batch_of("orders", 0, {"a"}));
  CHECK(visited() == 1);
  CHECK(visited() == 0);
  send(batch_of("other", 0, {"b"}));
  CHECK(visited() == 2);
  positions = consumer_positions{groups, {{{"orders"}, std::chrono::hours{1}}}};
  CHECK(visited() == 2);
  CHECK(visited() == 1);
  positions = consumer_positions{groups};
  CHECK(visited(1) == 1); // and fails
  CHECK(visited() == 2);
  CHECK(visited() == 0);

  tier_catalog catalog;
  auto& uploaded = catalog.queues.emplace_back();
  uploaded.queue = {{"orders"}, {0}};
  uploaded.end = {1};
  uploaded.last_time = now;
  catalog.sequence = 1;
  store->contents()->sealed.tier.set_catalog(catalog);
  CHECK(visited() == 2);
  CHECK(visited() == 0);
  now += 400 * day_ms;
  CHECK(visited() == 2);
  CHECK(visited() == 1);

  // The oldest queue of the newest catalog counts, to the millisecond.
  const auto retention = consumer_positions{}.retention({}, store->contents()->config).count();
  uploaded.last_time = now;
  store->contents()->sealed.tier.set_catalog(catalog);
  CHECK(visited() == 2);
  catalog.queues.push_back(
    {.queue = {{"other"}, {0}}, .end = {1}, .last_time = now - retention + 1});
  store->contents()->sealed.tier.set_catalog(catalog);
  CHECK(visited() == 2);
  CHECK(visited() == 0);
  ++now;
  CHECK(visited() == 2);
  CHECK(visited() == 1);
}

} // namespace expiry_scope_test
