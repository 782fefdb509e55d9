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

TEST_CASE("a queue without local messages keeps its offset, unless a later deletion covers it") {
  const local_queue queue{{"orders"}, {0}};
  copying_stage slave;
  begin_copy how;
  how.is_anew = true;
  how.epochs = stage{}.store->extent().epochs;
  how.begin = {8192};
  how.queue_starts = {{queue, {33}, {}}};
  how.deletions = {{queue.topic, {500}}};
  REQUIRE(slave.store->begin_copy(how));
  CHECK(slave.store->view()->bounds(queue).max.value == 33);
  SUBCASE("after a crash") {}
  SUBCASE("without its files") { REQUIRE(slave.directory.remove("consumequeue")); }
  slave.open_copy();
  CHECK(slave.store->view()->bounds(queue).max.value == 33);
  REQUIRE(slave.store->copy_deletions({{queue.topic, how.begin}}));
  CHECK(slave.store->view()->bounds(queue).max.value == 0);
}

} // namespace message_store_deletions_test
