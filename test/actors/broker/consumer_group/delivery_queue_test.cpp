#include <doctest/doctest.h>

#include "actors/broker/consumer_group/lite_stage.hpp"
#include "actors/broker/consumer_group/popped_queue.hpp"

namespace delivery_queue_test {

using namespace cafmq;
using namespace cafmq::test::lite;
using namespace std::chrono_literals;

/// The same two messages, as a whole queue or as two lite topics.
struct either_kind : parent_stage {
  either_kind() : parent_stage({"a", "b"}) {
    subscribe({"a", "b"});
    SUBCASE("a whole queue") { engine = &whole; }
    SUBCASE("lite topics") { engine = &queue; }
  }

  void read_all() {
    engine->expire(now);
    if (const auto more = engine->next_new()) engine->take_new(*more, read(*more));
    offer();
    if (const auto again = engine->next_again()) engine->take_again(*again, read(*again), now);
    offer();
  }
  std::vector<std::int32_t> counts() {
    read_all();
    return engine->give({.client = "member"}, now).deliveries;
  }
  pop_receipt receipt(std::int64_t offset, std::int32_t delivery) const {
    return {parent, {}, 0, {offset}, delivery};
  }

  popped_queue whole{{}, now, wall};
  delivery_queue* engine = nullptr;
};

TEST_CASE_FIXTURE(either_kind, "delivery_queue: a message comes again until it is a dead letter") {
  CHECK(counts() == std::vector{1, 1});
  CHECK(counts().empty());
  CHECK(engine->settle(receipt(1, 1), pop_outcome::done, {}, now));
  CHECK(engine->is_finished(receipt(1, 1), true));
  CHECK_FALSE(engine->is_finished(receipt(0, 1), true));
  CHECK(engine->next_expiry() == now + 60s);
  now += 60s;
  engine->drop_unused();
  CHECK(counts() == std::vector{2});
  CHECK_FALSE(engine->settle(receipt(0, 1), pop_outcome::done, {}, now));
  CHECK(engine->settle(receipt(0, 2), pop_outcome::again, {}, now));
  read_all();
  CHECK(engine->give_dead(3, now).count == 0);
  CHECK(engine->give_dead(2, now).count == 1);
  CHECK(engine->committed() == queue_offset{0});
  CHECK(engine->settle(receipt(0, 3), pop_outcome::done, {}, now));
  CHECK(engine->committed() == queue_offset{2});
}

TEST_CASE_FIXTURE(either_kind, "delivery_queue: a message that has left the queue is finished") {
  CHECK(counts().size() == 2);
  now += 60s;
  first = {1};
  engine->drop_unused();
  read_all();
  CHECK(engine->committed() == queue_offset{1});
  CHECK(counts() == std::vector{2});
}

} // namespace delivery_queue_test
