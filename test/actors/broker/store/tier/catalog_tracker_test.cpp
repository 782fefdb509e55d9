#include <algorithm>
#include <doctest/doctest.h>

#include "actors/broker/store/tier/catalog_tracker.hpp"
#include "support/tier_stage.hpp"

namespace cafmq::test::catalog_tracker_test {

TEST_CASE("catalog_tracker: a large store reads a catalog elsewhere, and applies it in slices") {
  constexpr int queues = entries_per_step + 1;
  tier_stage master, slave;
  for (int queue = 0; queue < queues; ++queue)
    master.put("orders", "x", {}, queue);
  master.fill();
  slave.bucket = master.bucket;
  slave.connect();
  slave.copy_retained_from(*master.store);
  slave.copy_log_from(*master.store);
  const auto common_end = master.store->end();
  master.upload();
  slave.copy_records_from(*master.store);
  auto& store = *slave.store;
  const auto applied = [&] {
    return std::ranges::count_if(store.contents()->queues.of_topic("orders"),
                                 [](const auto& queue) { return queue->tier_first == 0; });
  };

  const auto read = store.begin_catalog_refresh();
  REQUIRE(read);
  CHECK_FALSE(store.begin_catalog_refresh());
  CHECK_FALSE(store.continue_catalog_refresh(100));
  CHECK(store.is_refreshing_catalog());
  read();
  CHECK(slave.catalog().sequence == 0);
  SUBCASE("its records are truncated meanwhile") {
    begin_copy how;
    how.keep_until = common_end;
    how.epochs = store.extent().epochs;
    REQUIRE(store.begin_copy(how));
    CHECK_FALSE(store.continue_catalog_refresh(100));
    CHECK(slave.catalog().sequence == 0);
    CHECK(applied() == 0);
  }
  SUBCASE("it is applied") {
    REQUIRE(store.continue_catalog_refresh(100));
    CHECK(applied() > 0);
    CHECK(applied() <= 100);
    CHECK_FALSE(store.is_catalog_settled());
    SUBCASE("to the end") {
      while (store.continue_catalog_refresh(100)) {
      }
    }
    SUBCASE("before retention can delete anything") { slave.delete_segments(); }
    CHECK(applied() == queues);
    CHECK((slave.catalog() == master.catalog()));
    CHECK(store.tier().bytes == master.catalog().bytes());
  }
  CHECK_FALSE(store.is_refreshing_catalog());
}

} // namespace cafmq::test::catalog_tracker_test
