#include <doctest/doctest.h>

#include "actors/client/consumer/pull_schedule.hpp"

namespace pull_schedule_test {

using namespace cafmq;
using namespace std::chrono_literals;

namespace {

const pull_schedule::time_point first_ask{1h};

} // namespace

TEST_CASE("pull_schedule: one question at a time, answered by its ticket") {
  pull_schedule schedule;
  CHECK(schedule.may_ask(first_ask));
  schedule.ask(7, first_ask, 30s);
  CHECK_FALSE(schedule.may_ask(first_ask));
  CHECK_FALSE(schedule.answered(6));
  CHECK(schedule.answered(7));
  CHECK_FALSE(schedule.answered(7));
  CHECK(schedule.may_ask(first_ask));
}

TEST_CASE("pull_schedule: a question that nobody answers is void at its deadline") {
  pull_schedule schedule;
  schedule.ask(1, first_ask, 30s);
  CHECK(schedule.next_event(first_ask) == first_ask + 30s);
  CHECK_FALSE(schedule.expire(first_ask + 29s));
  CHECK(schedule.expire(first_ask + 30s));
  CHECK_FALSE(schedule.expire(first_ask + 31s));
  CHECK_FALSE(schedule.answered(1));
  CHECK(schedule.may_ask(first_ask + 30s));
}

TEST_CASE("pull_schedule: a postponed question waits, a forgotten one is gone") {
  pull_schedule schedule;
  CHECK_FALSE(schedule.next_event(first_ask).has_value());
  schedule.postpone(first_ask + 3s);
  CHECK_FALSE(schedule.may_ask(first_ask + 2s));
  CHECK(schedule.next_event(first_ask) == first_ask + 3s);
  CHECK(schedule.may_ask(first_ask + 3s));
  schedule.ask(2, first_ask + 3s, 1s);
  CHECK(schedule.since_asked(first_ask + 4s) == 1s);
  schedule.forget();
  CHECK_FALSE(schedule.answered(2));
}

} // namespace pull_schedule_test
