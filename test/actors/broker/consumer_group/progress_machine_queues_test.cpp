#include "actors/broker/consumer_group/progress_fixture.hpp"

using namespace std::chrono_literals;

namespace cafmq::progress_machine_queues_test {
namespace {

struct fixture : test::progress_fixture {
  fixture() {
    join(a);
    REQUIRE(machine.lock(a, {first}, now));
  }
  bool other_can_lock() {
    join(b);
    machine.lock(b, {first}, now);
    confirm();
    return holds(b, first);
  }
};

TEST_CASE_FIXTURE(fixture,
                  "O3 progress_machine: a new lock waits for the log, a renewal does not") {
  save();
  CHECK(machine.lock(a, {first, second}, now));
  CHECK_FALSE(holds(a, first));
  machine.confirm_grants(saved.grants);
  CHECK(holds(a, first));
  CHECK_FALSE(holds(a, second));
  CHECK_FALSE(machine.lock(a, {first}, now));
}

TEST_CASE_FIXTURE(fixture,
                  "O3 progress_machine: a lock that came too late goes to the next request") {
  CHECK(machine.report_locks(a, {first}).queues.empty());
  confirm();
  SUBCASE("of the same member") {
    CHECK_FALSE(machine.lock(a, {first}, now));
    CHECK(machine.report_locks(a, {first}).queues.size() == 1);
    CHECK_FALSE(other_can_lock());
  }
  SUBCASE("of another member") {
    CHECK(other_can_lock());
    CHECK_FALSE(holds(a, first));
  }
}

TEST_CASE_FIXTURE(fixture, "O3 progress_machine: a lock survives two failovers between renewals") {
  confirm();
  fail_over();
  join(a);
  CHECK(claim(a, first));
  confirm();
  fail_over();
  CHECK_FALSE(other_can_lock());
  join(a);
  CHECK_FALSE(machine.lock(a, {first}, now));
  CHECK(holds(a, first));
}

TEST_CASE_FIXTURE(fixture, "progress_machine: a new master does not wait for an expired lock") {
  confirm();
  machine.end_process(a.process, progress_machine::process_end::died, now);
  machine.take_effects();
  now += 60s;
  machine.expire_members(now);
  CHECK(machine.take_effects().needs_save);
  confirm();
  fail_over();
  CHECK(other_can_lock());
}

TEST_CASE_FIXTURE(fixture, "progress_machine: an inherited lock that has ended is not passed on") {
  confirm();
  fail_over();
  join(a);
  machine.unlock(a, {first});
  confirm();
  fail_over();
  CHECK(other_can_lock());
}

} // namespace
} // namespace cafmq::progress_machine_queues_test
