#include <algorithm>
#include <doctest/doctest.h>
#include <map>
#include <set>

#include "runtime/testing/scenario/explore/explore.hpp"
#include "runtime/testing/scenario/explore/random_trouble.hpp"

using namespace cafmq::scenario;
using namespace std::chrono_literals;

TEST_CASE("trouble: each kind of step comes up, and none in every story") {
  std::map<deed, int> stories;
  constexpr int count = 2'000;
  for (std::uint64_t seed = 0; seed < count; ++seed) {
    std::set<deed> seen;
    for (const auto& step : invent(seed).steps)
      seen.insert(step.what);
    for (const auto what : seen)
      ++stories[what];
  }
  for (const auto what : {deed::start, deed::stop, deed::kill, deed::freeze, deed::power_cut,
                          deed::cut, deed::delay, deed::lose, deed::fill_disk, deed::slow_disk,
                          deed::tear_disk, deed::damage_disk, deed::wipe_disk, deed::move_clock,
                          deed::create_topic, deed::change_topic, deed::delete_topic}) {
    CAPTURE(static_cast<int>(what));
    CHECK(stories[what] > count / 100);
    CHECK(stories[what] < count * 9 / 10);
  }
}

TEST_CASE("trouble: two events often meet") {
  int meetings = 0;
  constexpr int count = 500;
  for (std::uint64_t seed = 0; seed < count; ++seed) {
    const auto steps = invent(seed).steps;
    const auto meets = [](const step& one, const step& next) {
      return next.at - one.at <= 40ms && one.who != next.who;
    };
    meetings += std::adjacent_find(steps.begin(), steps.end(), meets) != steps.end();
  }
  CHECK(meetings > count / 4);
}

TEST_CASE("trouble: nothing happens after the story's end") {
  story quiet;
  quiet.brokers = {{"broker-a"}};
  quiet.topics = {{"orders"}};
  quiet.clients = {{"billing-1", {}, member_role{"billing", "orders"}}};
  quiet.lasts = 100ms;
  for (std::uint64_t seed = 0; seed < 200; ++seed) {
    auto troubled = quiet;
    dice random{seed};
    add_trouble(troubled, random, 10);
    for (const auto& one : troubled.steps)
      CHECK(one.at < troubled.lasts);
  }
}
