#include <doctest/doctest.h>
#include <string>

#include "actors/controller/reign_course.hpp"
#include "support/course_stage.hpp"
#include "support/failed_assertion.hpp"

namespace reign_course_test {

using namespace cafmq;
using namespace cafmq::test::elections;
using namespace std::chrono_literals;

TEST_CASE("reign_course: the first master is the lowest member, after the others had a moment") {
  course_stage stage;
  stage.hear(stage.member(2));
  CHECK(stage.settle() == 0);
  stage.now += 100ms;
  stage.hear(stage.member(1));
  stage.now += 399ms;
  CHECK(stage.settle() == 0);
  stage.now += 1ms;
  CHECK(stage.settle() == 1);
  CHECK(stage.agreed.find(name)->reign == reign{name, 1, 1, "1:1", {1}, 1});
}

TEST_CASE("reign_course: a member with a log becomes the first master, and its epochs go on") {
  course_stage stage;
  stage.hear(stage.member(1));
  stage.hear(stage.member(2, 100, 7));
  stage.hear(stage.member(3, 900, 6));
  stage.now += 1'900ms;
  CHECK(stage.settle() == 0); // another one may have more
  for (std::int64_t id : {1, 2, 3})
    stage.hear(stage.member(id, id == 1 ? 0 : id == 2 ? 100 : 900, id == 1 ? 0 : 9 - id));
  stage.now += 200ms;
  CHECK(stage.settle() == 2);
  CHECK(stage.agreed.find(name)->reign.epoch == 8);
}

TEST_CASE("reign_course: a master that waits for copies is replaced when its process ends") {
  course_stage stage;
  stage.begin_reign_of_1();
  CHECK(stage.settle() == 0);
  stage.course.lose(name, 1);
  CHECK(stage.settle() == 2);
  CHECK(stage.settle() == 0);
  // It has everything until the new master acknowledges without it.
  CHECK(stage.agreed.find(name)->reign.in_sync == std::vector<std::int64_t>{1, 2, 3});
  CHECK(stage.course.gone(name, stage.now) == std::vector<std::int64_t>{1});
  stage.set_in_sync({2, 3});
  CHECK(stage.course.gone(name, stage.now).empty());
}

TEST_CASE("reign_course: when a new master was dead already, the former one has everything") {
  course_stage stage;
  stage.begin_reign_of_1();
  stage.set_in_sync({1, 2});
  stage.course.lose(name, 1);
  CHECK(stage.settle() == 2); // whose power is out, and nobody knows yet
  stage.now += 3s;
  auto cut = stage.member(2, 100, 1);
  cut.life = "another life";
  cut.copy_id += "/1";
  stage.hear(cut);
  CHECK(stage.settle() == 0);
  auto former = stage.member(1, 400, 1);
  former.life = "another life";
  stage.hear(former);
  CHECK(stage.settle() == 1);
}

TEST_CASE(
  "reign_course: one that does not wait for copies keeps its office until the lease is out") {
  course_stage stage;
  stage.begin_reign_of_1(false);
  auto report = [&](std::int64_t id, std::int64_t end) {
    auto one = stage.member(id, end, 1);
    one.waits_for_copies = false;
    stage.hear(one);
  };
  report(1, 500);
  stage.course.lose(name, 1);
  stage.now += 2s;
  report(2, 100);
  report(3, 200);
  CHECK(stage.settle() == 0);
  stage.now += 100ms;
  CHECK(stage.settle() == 3); // the longest log
  CHECK(stage.agreed.find(name)->reign.in_sync == std::vector<std::int64_t>{3});
}

TEST_CASE(
  "reign_course: a new leading controller waits as long as the former one may have granted") {
  course_stage stage;
  stage.begin_reign_of_1(false);
  stage.now += 10s;
  stage.course.begin(stage.now);
  stage.hear(stage.member(2));
  stage.now += 2s;
  stage.hear(stage.member(2));
  CHECK(stage.settle() == 0);
  stage.now += 100ms;
  CHECK(stage.settle() == 2);
}

TEST_CASE("reign_course: a master that reports keeps its office, and hears of its lease") {
  course_stage stage;
  stage.begin_reign_of_1();
  for (int i = 0; i < 20; ++i) {
    stage.now += 1s;
    stage.hear(stage.member(1));
    CHECK(stage.settle() == 0);
  }
  CHECK(stage.course.directive_for(stage.member(1), stage.now).told.lease == 2s);
  CHECK(stage.course.directive_for(stage.member(1), stage.now).told.reign.master == 1);
}

TEST_CASE("reign_course: no lease is granted while a successor is being agreed on") {
  course_stage stage;
  stage.begin_reign_of_1(false);
  stage.now += 3s;
  stage.hear(stage.member(2));
  REQUIRE(stage.course.due(stage.now).size() == 1);
  stage.hear(stage.member(1)); // too late
  CHECK(stage.course.directive_for(stage.member(1), stage.now).told.lease == 0s);
  CHECK(stage.course.due(stage.now).empty());
}

TEST_CASE("reign_course: a master that has restarted gets a new reign, or somebody else does") {
  course_stage stage;
  stage.begin_reign_of_1();
  auto restarted = stage.member(1, 300, 1);
  restarted.life = "another life";
  stage.hear(restarted);
  CHECK(stage.course.directive_for(restarted, stage.now).told.reign.epoch == 0);
  CHECK(stage.settle() == 1);
  CHECK(stage.agreed.find(name)->reign.epoch == 2);
  CHECK(stage.course.directive_for(restarted, stage.now).told.reign.epoch == 2);
}

TEST_CASE("reign_course: after a power cut the first that is back waits for longer logs") {
  course_stage stage;
  stage.begin_reign_of_1();
  stage.set_in_sync({1, 2});
  stage.course.begin(stage.now);
  auto restarted = stage.member(1, 300, 1);
  restarted.life = "another life";
  stage.hear(restarted);
  CHECK(stage.settle() == 0);
  stage.now += 1s;
  stage.hear(restarted);
  stage.hear(stage.member(2, 400, 1));
  CHECK(stage.settle() == 2);
}

TEST_CASE(
  "reign_course: a master that ends together with the leading controller is replaced soon") {
  course_stage stage;
  stage.begin_reign_of_1();
  stage.set_in_sync({1, 2});
  stage.course.begin(stage.now);
  stage.hear(stage.member(2));
  stage.now += 999ms;
  stage.hear(stage.member(2));
  CHECK(stage.settle() == 0);
  stage.now += 1ms;
  CHECK(stage.settle() == 2);
}

TEST_CASE("reign_course: a member that has lost its disk is no successor") {
  course_stage stage;
  stage.begin_reign_of_1();
  stage.set_in_sync({1, 2});
  auto wiped = stage.member(2);
  wiped.copy_id = "a new disk";
  stage.hear(wiped);
  stage.course.lose(name, 1);
  stage.now += 1s;
  CHECK(stage.settle() == 0);
  stage.now += 2s;
  stage.hear(wiped);
  stage.hear(stage.member(3)); // not in sync
  CHECK(stage.settle() == 0);
  REQUIRE(stage.course.problems(stage.now).size() == 1);
  CHECK(stage.course.problems(stage.now)[0].find("broker-a has no master") == 0);
  stage.hear(stage.member(2));
  CHECK(stage.settle() == 2);
  CHECK(stage.course.problems(stage.now).empty());
}

TEST_CASE("reign_course: only when the operator allows it, a member that lacks messages follows") {
  course_stage stage{true};
  stage.begin_reign_of_1();
  stage.set_in_sync({1});
  stage.course.lose(name, 1);
  stage.now += 3s;
  stage.hear(stage.member(2));
  CHECK(stage.settle() == 0); // the master may be back soon
  stage.now += 1s;
  stage.hear(stage.member(2));
  CHECK(stage.settle() == 2);
}

TEST_CASE("reign_course: a master hands over only to a living member in sync") {
  course_stage stage;
  stage.begin_reign_of_1();
  stage.set_in_sync({1, 2});
  CHECK_FALSE(stage.course.succession(name, 3, stage.now));
  const auto next = stage.course.succession(name, 2, stage.now);
  REQUIRE(next);
  CHECK(next->next.reign.in_sync == std::vector<std::int64_t>{1, 2});
  CHECK_FALSE(stage.course.succession(name, 2, stage.now)); // one at a time
  stage.course.settle(name, stage.now);
  stage.course.lose(name, 2);
  CHECK_FALSE(stage.course.succession(name, 2, stage.now));
}

TEST_CASE(
  "reign_course: a master that a power cut has hit waits for a member that has everything") {
  course_stage stage;
  stage.begin_reign_of_1();
  stage.set_in_sync({1, 2});
  auto cut = stage.member(1, 300, 1);
  cut.life = "another life";
  cut.copy_id = "disk 1/1";
  stage.now += 5s; // member 2 hangs
  stage.hear(cut);
  CHECK(stage.settle() == 0);
  REQUIRE(stage.course.problems(stage.now).size() == 1);
  CHECK(stage.course.problems(stage.now)[0].find("Start replica 2 with") != std::string::npos);
  stage.hear(stage.member(2, 200, 1));
  CHECK(stage.settle() == 2);
  CHECK(stage.agreed.find(name)->reign.in_sync == std::vector<std::int64_t>{2});
}

TEST_CASE("reign_course: a pause of the controller does not count as waiting for a replica") {
  course_stage stage;
  stage.begin_reign_of_1();
  stage.set_in_sync({1});
  stage.now += 5s;
  stage.course.note_running(stage.now);
  stage.hear_after_power_cut(1, 300);
  stage.now += 1h;
  stage.course.note_running(stage.now);
  stage.hear_after_power_cut(1, 300);
  CHECK(stage.settle() == 0);
  stage.now += 2s;
  stage.hear_after_power_cut(1, 300);
  CHECK(stage.settle() == 0);
  stage.hear(stage.member(2, 400, 1));
  stage.hear(stage.member(3, 100, 1));
  CHECK(stage.settle() == 2);
}

TEST_CASE("reign_course: after a power cut of all, the longest log goes on when all are back") {
  course_stage stage;
  stage.begin_reign_of_1();
  stage.now += 5s;
  stage.hear_after_power_cut(1, 300);
  stage.hear_after_power_cut(3, 500);
  CHECK(stage.settle() == 0);
  stage.hear_after_power_cut(2, 400);
  CHECK(stage.settle() == 0); // there may be others
  stage.now += 2s;
  stage.hear_after_power_cut(1, 300);
  stage.hear_after_power_cut(2, 400);
  CHECK(stage.settle() == 0);
  stage.hear_after_power_cut(3, 500);
  CHECK(stage.settle() == 3);
  CHECK(stage.agreed.find(name)->copy_ids == std::vector<std::string>{"disk 3/1"});
}

TEST_CASE("reign_course: who was not in sync any more may have what all others have lost") {
  course_stage stage;
  stage.begin_reign_of_1();
  stage.set_in_sync({1});
  stage.now += 5s;
  stage.hear_after_power_cut(1, 300);
  stage.hear(stage.member(2, 400, 1));
  CHECK(stage.settle() == 0); // member 3 is known, too
  stage.hear(stage.member(3, 200, 1));
  CHECK(stage.settle() == 2);
  CHECK(stage.agreed.find(name)->reign.in_sync == std::vector<std::int64_t>{2});
}

TEST_CASE("reign_course: a new leading controller knows who was in sync before, and waits for it") {
  course_stage stage;
  stage.begin_reign_of_1();
  stage.set_in_sync({1, 2});
  stage.set_in_sync({1}); // the others hang
  stage.course.begin(stage.now);
  stage.hear_after_power_cut(1, 300);
  stage.now += 5s;
  stage.hear_after_power_cut(1, 300);
  CHECK(stage.settle() == 0);
  stage.hear(stage.member(2, 400, 1));
  CHECK(stage.settle() == 0);
  stage.hear(stage.member(3, 100, 1));
  stage.hear_after_power_cut(1, 300);
  CHECK(stage.settle() == 2);
  CHECK(stage.agreed.find(name)->former_members == std::vector<std::int64_t>{1, 3});
}

TEST_CASE("reign_course: after a power cut an asynchronous master is compared with its slaves") {
  course_stage stage;
  stage.begin_reign_of_1(false);
  auto report = [&](std::int64_t id, std::int64_t end) {
    auto one = stage.member(id, end, 1);
    one.waits_for_copies = false;
    if (id == 1) one.life = "another life";
    if (id == 1) one.copy_id += "/1";
    return one;
  };
  stage.hear(report(1, 300));
  stage.course.hear(report(2, 200), stage.now); // long on its way: it has copied more since
  stage.course.hear(report(3, 100), stage.now);
  CHECK(stage.settle() == 0);
  stage.now += 2s;
  stage.hear(report(1, 300));
  stage.course.hear(report(2, 200), stage.now);
  stage.hear(report(3, 100));
  CHECK(stage.settle() == 0);
  stage.hear(report(2, 400));
  CHECK(stage.settle() == 2);
}

TEST_CASE("reign_course: an asynchronous master waits half a minute for slaves that are away") {
  course_stage stage;
  stage.begin_reign_of_1(false);
  auto cut = stage.member(1, 300, 1);
  cut.life = "another life";
  cut.copy_id = "disk 1/1";
  cut.waits_for_copies = false;
  stage.now += 5s;
  stage.hear(cut);
  CHECK(stage.settle() == 0);
  REQUIRE(stage.course.problems(stage.now).size() == 1);
  CHECK(stage.course.problems(stage.now)[0].find("up to 30 s") != std::string::npos);
  stage.now += 30s;
  stage.hear(cut);
  CHECK(stage.settle() == 1);
}

TEST_CASE("reign_course: one that was heard of before the power cut does not count as living") {
  course_stage stage;
  stage.begin_reign_of_1();
  stage.set_in_sync({1, 2});
  stage.now += 1s; // both lose their power, and restart
  stage.hear_after_power_cut(1, 300);
  CHECK(stage.settle() == 0);
  stage.hear_after_power_cut(2, 200);
  CHECK(stage.settle() == 0);
  CHECK(stage.course.problems(stage.now + 5s).size() == 1);
  stage.now += 30s; // member 3 does not come
  stage.hear_after_power_cut(1, 300);
  CHECK(stage.settle() == 0);
  stage.hear_after_power_cut(2, 200);
  CHECK(stage.settle() == 1);
}

TEST_CASE("reign_course: controllers without state do not repeat an earlier first epoch") {
  const auto first_epoch = [](wall_time_ms at) {
    course_stage stage;
    stage.course.set_wall_time(at);
    stage.hear(stage.member(1));
    stage.now += 500ms;
    REQUIRE(stage.settle() == 1);
    return stage.agreed.find(name)->reign.epoch;
  };
  constexpr wall_time_ms year_2027 = 1'798'761'600'000;
  constexpr wall_time_ms year_2090 = 3'786'912'000'000;
  CHECK(first_epoch(year_2027 + 60'000) == first_epoch(year_2027) + 60);
  CHECK(first_epoch(year_2090) < INT32_MAX);
  CHECK(first_epoch(0) == 1);
}

TEST_CASE("reign_course: an election with an unsorted in-sync set fails an assertion") {
  course_stage stage;
  stage.begin_reign_of_1();
  auto& agreed = const_cast<registered_reign&>(*stage.agreed.find(name)); // as a bug might
  agreed.quorum = 2;
  agreed.reign.in_sync = {1, 2, 0};
  CHECK(test::fails_assertion("next.reign.in_sync",
                              [&] { stage.course.succession(name, 1, stage.now); }));
}

TEST_CASE("reign_course: a replica that reports the largest epoch is not elected") {
  course_stage stage;
  for (int round = 0; round < 2; ++round) {
    stage.now += 3s;
    stage.hear(stage.member(1));
    stage.hear(stage.member(2, 100, INT64_MAX));
  }
  CHECK(stage.settle() == 1);
  CHECK(stage.agreed.find(name)->reign.epoch == 1);
}

} // namespace reign_course_test
