#include <doctest/doctest.h>

#include "support/course_stage.hpp"

namespace replica_directives_test {

using namespace cafmq;
using namespace cafmq::test::elections;
using namespace std::chrono_literals;

struct recorded_stage : course_stage {
  recorded_stage() {
    begin_quorum_of_1();
    record(course.due_record(name, now));
  }
  void record(const std::optional<replica_record>& next) {
    REQUIRE(next);
    REQUIRE(reign_register::was_done(agreed.apply(write_command(*next))));
  }
};

TEST_CASE_FIXTURE(recorded_stage, "directives: a new leader knows the replicas and their log") {
  CHECK_FALSE(course.due_record(name, now));
  reign_register restored;
  REQUIRE(restored.restore(agreed.image()));
  CHECK(restored.all() == agreed.all());
  reign_course next{restored, {}};
  next.begin(now);
  next.hear(replica(1, 100), now);
  const auto directive = next.directive_for(member(1), now);
  CHECK(directive.quorum == 2);
  CHECK(directive.log_id == "log");
  CHECK(directive.replicas == std::vector<known_replica>{{1, "1:1", true}, {2, "2:1"}, {3, "3:1"}});
}

TEST_CASE_FIXTURE(recorded_stage,
                  "directives: stopped replicas are forgotten once none is in sync") {
  now += 10s;
  course.hear(replica(1, 100), now);
  CHECK_FALSE(course.without_stopped(name, now));
  set_in_sync({1, 2});
  CHECK_FALSE(course.without_stopped(name, now));
  course.hear(replica(2, 100), now);
  record(course.without_stopped(name, now));
  CHECK(course.replicas(name, now).size() == 2);
  CHECK_FALSE(course.due_record(name, now));
}

TEST_CASE_FIXTURE(recorded_stage, "directives: one stopped replica is forgotten by its address") {
  now += 10s;
  course.hear(replica(1, 100), now);
  set_in_sync({1, 2});
  CHECK_FALSE(course.without_stopped(name, now, "1:1")); // it runs
  CHECK_FALSE(course.without_stopped(name, now, "2:1")); // it is in sync
  record(course.without_stopped(name, now, "3:1"));
  CHECK(course.replicas(name, now) == std::vector<known_replica>{{1, "1:1", true}, {2, "2:1"}});
}

TEST_CASE_FIXTURE(recorded_stage, "D24 directives: a longer log with another id does not win") {
  set_in_sync({1, 2});
  now += 10s;
  for (const std::int64_t id : {1, 2, 3}) {
    auto report = replica(id, id * 100);
    report.member.life = "another life";
    report.standing.is_verified = false;
    if (id == 3) report.condition.log_id = "another log";
    course.hear(report, now);
  }
  CHECK(settle() == 2);
}

} // namespace replica_directives_test
