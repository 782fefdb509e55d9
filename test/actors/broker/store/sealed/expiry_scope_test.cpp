#include <doctest/doctest.h>

#include "actors/broker/store/sealed/expiry_scope.hpp"
#include "support/retention_stage.hpp"

namespace expiry_scope_test {

using namespace cafmq;
using namespace cafmq::test;

TEST_CASE_FIXTURE(retention_stage, "expiry_scope: a round visits all queues only after a change") {
  expiry_scope scope;
  topic_retentions own;
  const auto visited = [&] {
    const auto queues = scope.begin_round(*store->contents(), store->begin(),
                                          consumer_positions{groups, own}, clock_jumps{}, now);
    scope.finish_round();
    return queues.size();
  };
  send(batch_of("orders", 0, {"a"}));
  CHECK(visited() == 1);
  CHECK(visited() == 0);
  send(batch_of("other", 0, {"b"}));
  CHECK(visited() == 2);
  own[topic_name{"orders"}] = std::chrono::hours{1};
  CHECK(visited() == 2);
  CHECK(visited() == 1);
  own.clear();
  scope.begin_round(*store->contents(), store->begin(), consumer_positions{groups}, clock_jumps{},
                    now); // and fails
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
