#include <doctest/doctest.h>
#include <vector>

#include "actors/broker/store/copy_waiters.hpp"

namespace copy_waiters_test {

using namespace cafmq;
using namespace std::chrono_literals;
using waiters = copy_waiters<int>;

TEST_CASE("D9, D10: a synchronous master says which of its messages have one copy only") {
  waiters waiting{3s};
  waiting.set_rule(copy_rule::one_copy);
  CHECK(waiting.judge({100}, 0s, true) == copy_verdict::no_copy);
  waiting.advance({50}, true);
  CHECK(waiting.judge({50}, 0s, true) == copy_verdict::acknowledge);
  CHECK(waiting.judge({100}, 1s, true) == copy_verdict::wait);
  CHECK(waiting.judge({100}, 3s, true) == copy_verdict::late);
}

TEST_CASE("D18: without a lease a master acknowledges only what its copies have confirmed") {
  waiters waiting{3s};
  waiting.set_rule(copy_rule::none);
  CHECK(waiting.judge({100}, 0s, true) == copy_verdict::acknowledge);
  CHECK(waiting.judge({100}, 0s, false) == copy_verdict::wait);
  CHECK(waiting.judge({100}, 3s, false) == copy_verdict::unknown);
  waiting.set_rule(copy_rule::all_copies);
  waiting.advance({100}, true);
  CHECK(waiting.judge({100}, 0s, false) == copy_verdict::acknowledge);
  CHECK(waiting.judge({101}, 3s, false) == copy_verdict::unknown);
  waiting.advance({INT64_MAX}, false); // nobody is in sync but the master
  CHECK(waiting.judge({100}, 0s, false) == copy_verdict::wait);
  CHECK(waiting.judge({100}, 0s, true) == copy_verdict::acknowledge);
}

TEST_CASE("those who wait for copies hear in their order, and the late ones at their time") {
  waiters waiting{3s};
  waiting.set_rule(copy_rule::one_copy);
  waiting.advance({0}, true);
  const waiters::time_point start{10s};
  for (int i = 1; i <= 3; ++i)
    waiting.add({i * 10}, start + std::chrono::seconds{i}, i);
  std::vector<std::pair<int, copy_verdict>> told;
  auto tell = [&](int who, copy_verdict what) { told.emplace_back(who, what); };
  waiting.advance({10}, true);
  waiting.settle(start + 3s, true, tell);
  CHECK(told == std::vector<std::pair<int, copy_verdict>>{{1, copy_verdict::acknowledge}});
  REQUIRE(waiting.next_deadline());
  CHECK(*waiting.next_deadline() == start + 5s);
  told.clear();
  waiting.settle(start + 5s, true, tell);
  CHECK(told == std::vector<std::pair<int, copy_verdict>>{{2, copy_verdict::late}});
}

} // namespace copy_waiters_test
