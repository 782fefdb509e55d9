#include <doctest/doctest.h>

#include "actors/broker/consumer_group/commit_round.hpp"

using namespace std::chrono_literals;

namespace cafmq::commit_round_test::commit_round_test {
namespace {

using members = std::vector<group_member>;

const group_member a{{"a"}, 1};
const group_member b{{"b"}, 2};
constexpr commit_round::time_point start{1h};

TEST_CASE("commit_round: it is open until everybody has answered") {
  commit_round round;
  CHECK(round.begin({a, b}, start) == members{a, b});
  CHECK(round.is_open());
  round.settle(a);
  CHECK(round.is_open());
  round.settle(b);
  CHECK_FALSE(round.is_open());
}

TEST_CASE("commit_round: however many look at once, each member is asked once") {
  commit_round round;
  round.begin({a}, start);
  CHECK(round.begin({a, b}, start + 1ms).empty());
  round.settle(a);
  CHECK(round.begin({a}, start + 499ms).empty()); // what it said is new enough
  CHECK(round.begin({a}, start + 500ms) == members{a});
}

TEST_CASE("commit_round: a member that owes an answer is neither asked again nor waited for") {
  commit_round round;
  round.begin({a, b}, start);
  round.settle(b);
  round.close();
  CHECK_FALSE(round.is_open());
  CHECK(round.begin({a, b}, start + 1s) == members{b});
  CHECK_FALSE(round.is_frozen(a, start + 4'999ms));
  CHECK(round.is_frozen(a, start + 5s));
  CHECK_FALSE(round.is_frozen(b, start + 5s));
  round.settle(a); // it thaws
  CHECK_FALSE(round.is_frozen(a, start + 5s));
  CHECK(round.begin({a}, start + 6s) == members{a});
}

} // namespace
} // namespace cafmq::commit_round_test::commit_round_test
