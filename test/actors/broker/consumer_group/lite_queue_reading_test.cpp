#include <doctest/doctest.h>

#include "actors/broker/consumer_group/lite_stage.hpp"

namespace lite_queue_reading_test {

using namespace cafmq;
using namespace cafmq::test::lite;

TEST_CASE("lite_queue: a backlog longer than its index comes whole and in order") {
  parent_stage s;
  offsets all;
  for (std::size_t i = 0; i < 3 * lite_queue::indexed_max; ++i) {
    all.push_back(std::ssize(s.topics));
    s.topics.insert(s.topics.end(), {"a", "b"});
  }
  s.subscribe({"a"});
  CHECK(s.drain() == all);
}

TEST_CASE("lite_queue: a subscriber chooses where its lite topic starts") {
  parent_stage s{{"a", "b", "a", "a", "b", "a"}};
  s.read_count_max = 2;
  s.subscribe({"a"});
  SUBCASE("before the scan") {}
  SUBCASE("after the scan") { s.drain(); }
  s.seek("a", lite_start::end);
  s.restart();
  CHECK(s.drain().empty());
  s.seek("a", lite_start::first);
  CHECK(s.drain() == offsets{0, 2, 3, 5});
  s.seek("a", lite_start::offset, 1);
  CHECK(s.drain() == offsets{2, 3, 5});
  s.seek("a", lite_start::time, 4);
  CHECK(s.drain() == offsets{3, 5});
  s.seek("a", lite_start::tail, 2);
  s.topics.emplace_back("a");
  CHECK(s.drain() == offsets{3, 5, 6});
  s.subscribe({"b"});
  CHECK(s.drain() == offsets{1, 4});
}

TEST_CASE("lite_queue: retention and expiration end backlogs") {
  parent_stage s{{"a", "b", "a", "c"}};
  s.catch_up();
  CHECK_FALSE(s.queue.trim(s.first, 0));
  offsets left{1, 2, 3};
  SUBCASE("a read finds that a message is gone") { s.first = {1}; }
  SUBCASE("the queue begins later") { CHECK(s.queue.trim({1}, 0)); }
  SUBCASE("only a lite topic whose newest message is old expires") {
    CHECK(s.queue.trim(s.first, 3));
    left = {0, 3, 2};
  }
  s.subscribe({"a", "b", "c"});
  CHECK(s.drain() == left);
}

TEST_CASE("lite_queue: at the limit of backlogs the scan waits, and loses nothing") {
  parent_stage s;
  while (s.topics.size() <= lite_queue::backlogs_max)
    s.topics.push_back(std::to_string(s.topics.size()));
  s.subscribe({s.topics.back()});
  CHECK(s.pop().empty());
  CHECK(s.queue.is_full());
  s.subscribe({"0", s.topics.back()});
  CHECK(s.drain() == offsets{0, lite_queue::backlogs_max});
}

} // namespace lite_queue_reading_test
