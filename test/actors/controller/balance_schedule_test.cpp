#include <doctest/doctest.h>

#include "actors/controller/balance_schedule.hpp"

namespace balance_schedule_test {

using namespace cafmq;
using namespace std::chrono_literals;

struct schedule_fixture {
  const master_move move{{"a"}, 2, "mq2"};
  balance_schedule schedule;
  balance_schedule::time_point now{1h};
  balance_schedule::broker_view broker{1, {{1, {"first", true}}, {2, {"first", true}}}};

  /// Passes the seconds until `move` is allowed, and returns them.
  int wait() {
    for (int seconds = 0;; ++seconds, now += 1s) {
      schedule.observe({{move.broker, broker}}, now);
      if (schedule.is_due(now) && schedule.excluded_machines(now).empty()) return seconds;
    }
  }
  void move_master() {
    schedule.note_move(move, now);
    broker.master = 2;
    CHECK(wait() == 6);
  }
};

TEST_CASE_FIXTURE(schedule_fixture, "balance_schedule: each change restarts the stable period") {
  CHECK(wait() == 30);
  CHECK(wait() == 0);
  broker.replicas[2].process = "second";
  CHECK(wait() == 30);
  broker.replicas[2].is_healthy = false;
  CHECK(wait() == 30);
  broker.master = 2;
  CHECK(wait() == 30);
}

TEST_CASE_FIXTURE(schedule_fixture, "balance_schedule: a promotion pauses it, and is no failure") {
  wait();
  for (int round = 0; round < 4; ++round) {
    move_master();
    schedule.note_promotion(move.broker, now);
    broker.master = 1;
    CHECK(wait() == 300);
  }
}

TEST_CASE_FIXTURE(schedule_fixture, "balance_schedule: a failed switchover is repeated later") {
  wait();
  for (const int backoff : {30, 120, 480}) {
    schedule.note_move(move, now);
    CHECK(schedule.is_moving(move.broker, now));
    CHECK(wait() == 6 + backoff);
    CHECK_FALSE(schedule.is_moving(move.broker, now));
  }
}

TEST_CASE_FIXTURE(schedule_fixture, "balance_schedule: a machine that loses its masters waits") {
  wait();
  for (const int backoff : {30, 120, 480, 1'920, 7'680, 28'800, 28'800}) {
    move_master();
    broker.master = 1;
    CHECK(wait() == backoff);
  }
  now += 8h;
  move_master();
  broker.master = 1;
  CHECK(wait() == 30);
}

} // namespace balance_schedule_test
