#include <doctest/doctest.h>

#include "actors/broker/store/log/truncated_records.hpp"
#include "support/copying_stage.hpp"

namespace message_store_deletions_test {

using namespace cafmq;
using namespace cafmq::test::copies;
using cafmq::test::batch_of;
using cafmq::test::numbered;

/// The former master has deleted "orders" behind a record that its successor lacks.
struct diverged_stores {
  copying_stage former, next;

  diverged_stores() {
    REQUIRE(former.store->lead(1));
    former.send(batch_of("orders", 0, numbered(0, 30)));
    next.follow(former);
    former.send(batch_of("bills", 0, numbered(0, 5)));
    REQUIRE(former.store->remove_topic({"orders"}));
    REQUIRE(next.store->lead(2));
  }
};

TEST_CASE_FIXTURE(diverged_stores, "a truncation undoes a topic deletion, also for later starts") {
  next.send(batch_of("orders", 0, numbered(30, 35)));
  former.follow(next);
  check_same(next, former);
  CHECK(truncated_files(former.directory)->size() == 1);
  former.open_copy();
  CHECK(former.bodies("orders", 0) == numbered(0, 35));
}

TEST_CASE_FIXTURE(diverged_stores, "a truncated deletion does not cover the recreated topic") {
  REQUIRE(next.store->remove_topic({"orders"}));
  next.send(batch_of("orders", 0, numbered(0, 2)));
  former.follow(next);
  former.open_copy();
  CHECK(former.bodies("orders", 0) == numbered(0, 2));
}

} // namespace message_store_deletions_test
