#include <array>
#include <doctest/doctest.h>

#include "support/course_stage.hpp"

namespace election_facts_test {

using namespace cafmq;
using namespace cafmq::test::elections;
using namespace std::chrono_literals;
using ids = std::vector<std::int64_t>;

struct quorum_stage : course_stage {
  quorum_stage() { begin_quorum_of_1(); }

  bool is_fenced() const { return course.directive_for(member(2), now).fence.epoch > 0; }
  /// The master has this fault, and the slaves reach each other.
  void hear_all(replica_fault fault, replica_fault of_slaves = replica_fault::none) {
    course.hear(replica(1, 900, fault), now);
    for (const std::int64_t id : {2, 3}) {
      auto report = replica(id, id * 100, of_slaves);
      report.condition.reachable = {5 - id};
      vote(report);
    }
  }
};

TEST_CASE_FIXTURE(quorum_stage, "D30 voting: the longer of two fenced logs wins") {
  course.lose(name, 1);
  CHECK(settle() == 0);
  CHECK(course.take_changed().contains(name));
  vote(replica(2, 200));
  course.hear(replica(3, 150), now); // it may still be acknowledging
  CHECK(settle() == 0);
  vote(replica(3, 300));
  CHECK(settle() == 3);
  CHECK(agreed.find(name)->reign.in_sync == ids{1, 2, 3});
  CHECK(agreed.find(name)->quorum == 2);
  CHECK(course.describe({name, agreed.find(name)->reign.epoch}).is_lossless);
  CHECK_FALSE(is_fenced());
}

TEST_CASE_FIXTURE(quorum_stage, "D30 voting: a replica that may have lost records has no vote") {
  auto third = replica(3, 300);
  SUBCASE("a new disk") { third.member.copy_id = "new disk"; }
  SUBCASE("a power failure") { third.member.copy_id += "/1"; }
  SUBCASE("a restored store") { third.standing.is_restored = true; }
  course.lose(name, 1);
  for (int second = 0; second < 60; ++second, now += 1s) {
    vote(replica(2, 200));
    vote(third);
    REQUIRE(settle() == 0);
  }
  CHECK(course.problems(now).size() == 1);
  auto restarted = replica(1, 400);
  restarted.member.life = "another life";
  for (int round = 0; round < 2; ++round) {
    vote(replica(2, 200));
    vote(restarted);
    CHECK(settle() == round);
  }
}

TEST_CASE_FIXTURE(quorum_stage, "D30 voting: a master that is heard again gets a new epoch") {
  const auto epoch = agreed.find(name)->reign.epoch;
  course.lose(name, 1);
  CHECK(settle() == 0);
  auto fenced = replica(2, 200);
  fenced.condition.fence = course.directive_for(fenced.member, now).fence;
  SUBCASE("by the same leader") {}
  SUBCASE("by the next leader") { course.begin(now += 100ms); }
  course.hear(fenced, now);
  course.hear(replica(1, 400), now);
  CHECK(settle() == 1);
  CHECK(agreed.find(name)->reign.epoch == epoch + 1);
}

TEST_CASE_FIXTURE(quorum_stage, "D30 voting: the new epoch is beyond all that the logs list") {
  course.lose(name, 1);
  settle();
  auto crashed = replica(2, 200);
  crashed.condition.newest_epoch = 40;
  vote(crashed);
  vote(replica(3, 100));
  CHECK(settle() == 2);
  CHECK(agreed.find(name)->reign.epoch == 41);
}

TEST_CASE_FIXTURE(quorum_stage, "D31 voting: a faulty master is replaced after a second") {
  auto wait = 1'000ms;
  SUBCASE("by a leader that saw the fault begin") { now += 1s; }
  SUBCASE("by a new leader, which has missed some of it") { wait = 500ms; }
  hear_all(replica_fault::disk_refuses);
  CHECK(course.directive_for(member(2), now).wants_probes);
  now += wait - 100ms;
  hear_all(replica_fault::disk_refuses);
  CHECK(settle() == 0);
  CHECK_FALSE(is_fenced());
  now += 100ms;
  CHECK(settle() == 0);
  hear_all(replica_fault::disk_refuses);
  CHECK(settle() == 3);
}

TEST_CASE_FIXTURE(quorum_stage, "D31 voting: nothing happens while all disks are full") {
  for (int tick = 0; tick < 100; ++tick, now += 500ms) {
    hear_all(replica_fault::disk_refuses, replica_fault::disk_refuses);
    REQUIRE(settle() == 0);
    REQUIRE_FALSE(is_fenced());
  }
}

TEST_CASE_FIXTURE(quorum_stage, "D31 voting: a master that most name servers miss is replaced") {
  std::array reaching{3, 3, 3};
  std::int64_t successor = 0;
  SUBCASE("all reach all") {}
  SUBCASE("one is cut from the master") { reaching = {2, 3, 3}; }
  SUBCASE("two have exited") { reaching = {1, 1, 1}; }
  SUBCASE("none has been probed yet") { reaching = {0, 0, 0}; }
  SUBCASE("two are cut from the master") {
    reaching = {1, 2, 1};
    successor = 2;
  }
  std::int64_t elected = 0;
  for (int tick = 0; tick < 6 && elected == 0; ++tick, now += 500ms) {
    for (const std::int64_t id : {1, 2, 3}) {
      auto report = replica(id, 900);
      report.condition.name_servers = reaching.at(static_cast<std::size_t>(id - 1));
      report.condition.reachable = {id % 3 + 1};
      vote(report);
    }
    elected = settle();
  }
  CHECK(elected == successor);
}

} // namespace election_facts_test
