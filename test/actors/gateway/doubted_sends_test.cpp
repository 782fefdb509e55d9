#include <doctest/doctest.h>

#include "actors/gateway/doubted_sends.hpp"

namespace cafmq::doubted_sends_test {

using namespace std::chrono_literals;
using gateway::doubted_sends;

namespace {

gateway::sent_messages attempt(std::string key, std::int32_t queue, wall_time_ms born,
                               std::size_t topic = 1) {
  return {{queue}, std::move(key), {}, {}, born, topic};
}

const doubted_sends::time_point start{1h};

} // namespace

TEST_CASE("doubted_sends: a repeat gets the queue and born time of its first attempt") {
  doubted_sends doubted;
  doubted.add(attempt("A", 2, 100), start);
  const auto first = doubted.find(attempt("A", 3, 350), start + 1s);
  REQUIRE(first);
  CHECK(first->queue.value == 2);
  CHECK(first->born_timestamp == 100);
  CHECK_FALSE(doubted.find(attempt("B", 3, 350), start + 1s));
  CHECK_FALSE(doubted.find(attempt("A", 3, 350, 2), start + 1s));
  CHECK_FALSE(doubted.find(attempt("A", 3, 350), start + doubted_sends::kept_for));
}

TEST_CASE("doubted_sends: after its receipt, the same message is a new send") {
  doubted_sends doubted;
  doubted.add(attempt("A", 2, 100), start);
  doubted.settle(attempt("A", 2, 100), start + 1s);
  CHECK_FALSE(doubted.find(attempt("A", 3, 350), start + 2s));
}

TEST_CASE("doubted_sends: the table is bounded, and old entries make room") {
  doubted_sends doubted;
  for (std::size_t i = 0; i < doubted_sends::size_max; ++i)
    doubted.add(attempt(std::to_string(i), 0, 1), start);
  doubted.add(attempt("A", 0, 1), start);
  CHECK_FALSE(doubted.find(attempt("A", 0, 1), start));
  doubted.add(attempt("A", 0, 1), start + doubted_sends::kept_for);
  CHECK(doubted.find(attempt("A", 0, 1), start + doubted_sends::kept_for));
}

} // namespace cafmq::doubted_sends_test
