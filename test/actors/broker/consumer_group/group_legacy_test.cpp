#include <doctest/doctest.h>

#include "actors/broker/consumer_group/group_stage.hpp"
#include "messages/local_reads.hpp"

using namespace std::chrono_literals;

// What a group leaves to its next leader, at another member of the broker's name or after a
// restart.

namespace cafmq::group_legacy_test::group_legacy_test {
namespace {

using test::queue;
using ids = test::ids;

struct fixture : test::group_stage {
  std::vector<queue_owner> saved() {
    return system.ask<group_progress>(metadata, load_offsets{{"g"}})->owners;
  }
  /// The group has another leader; its members live.
  void change_leader() {
    system.kill(group, caf::exit_reason::user_shutdown);
    group = start("g", saved());
    a.probe.forget();
    b.probe.forget();
  }
};

TEST_CASE_FIXTURE(fixture, "group: a waiting pop is told to try again when the group stops") {
  join_both(); // they keep their queues, so the pop waits
  local_pop wanted{{{"g"}, {"c"}, {"orders"}}};
  wanted.suspend = 20s;
  wanted.queues = 4;
  auto pop = system.request<popped_messages>(group, wanted);
  REQUIRE_FALSE(pop.done());
  system.kill(group, caf::exit_reason::user_shutdown);
  REQUIRE(pop.done());
  CHECK(code_of(pop.get().error()) == errc::outcome_unknown);
}

TEST_CASE_FIXTURE(fixture, "M6 group: after a change of leaders each member has its queues") {
  join_both();
  commit(b, 2, 17);
  system.advance(1s);
  CHECK(saved().size() == 4);
  change_leader();
  join(b);
  tell_queues();
  CHECK(queues_of(b) == ids{2, 3});
  CHECK(assignment(b).queues.front().committed == queue_offset{17});
  join(a);
  CHECK(queues_of(a) == ids{0, 1});
  CHECK(queues_of(b) == ids{2, 3});
  system.advance(10s);
  CHECK(queues_of(a) == ids{0, 1});
  CHECK(queues_of(b) == ids{2, 3});
}

TEST_CASE_FIXTURE(fixture, "M6 group: who does not come to the new leader in 3 s is replaced") {
  join_both();
  system.advance(1s);
  change_leader();
  join(a);
  tell_queues();
  CHECK(queues_of(a) == ids{0, 1});
  system.advance(2'900ms);
  CHECK(queues_of(a) == ids{0, 1});
  system.advance(200ms);
  CHECK(queues_of(a) == ids{0, 1, 2, 3});
}

TEST_CASE_FIXTURE(fixture, "O3 group: a queue in order waits for its owner, which may be at work") {
  join_both();
  CHECK(lock(b, {2, 3}) == ids{2, 3});
  system.advance(1s);
  change_leader();
  join(a);
  tell_queues();
  system.advance(50s);
  join(a);
  CHECK(queues_of(a) == ids{0, 1});
  join(b); // the network was slow
  CHECK(queues_of(b) == ids{2, 3});
  CHECK(lock(b, {2, 3}) == ids{2, 3});
  system.advance(1s);
  change_leader();
  join(a);
  tell_queues();
  system.advance(61s); // b has died
  CHECK(queues_of(a) == ids{0, 1, 2, 3});
}

TEST_CASE_FIXTURE(fixture, "group: members that are lost all at once are expected elsewhere") {
  join_both();
  system.advance(1s);
  system.kill(a.probe);
  system.kill(b.probe);
  system.advance(1s);
  CHECK(saved().size() == 4);
  test::group_client c{"c", system.spawn_probe()};
  join(c);
  tell_queues();
  REQUIRE(system.ask_from<group_left>(c.probe, group, leave_consumer_group{{"g"}, {"c"}}));
  system.advance(1s);
  CHECK(saved().empty()); // it said goodbye
}

TEST_CASE_FIXTURE(fixture, "M6 group: what was consumed at a stand-in counts when it is further") {
  join_both();
  commit(a, 0, 10);
  commit(a, 1, 20);
  group_progress theirs{{"g"}, {{queue(0), {15}}, {queue(1), {15}}}};
  group_progress other{{"another"}, {{queue(0), {99}}}};
  system.send(group, merge_progress{{theirs, other}, false});
  CHECK(committed(0) == 15);
  CHECK(committed(1) == 20);
  system.send(group, merge_progress{{theirs}, true});
  CHECK(committed(1) == 15);
  system.advance(1s);
  auto stored = system.ask<group_progress>(metadata, load_offsets{{"g"}});
  CHECK(stored->offsets.at(1).offset == queue_offset{15});
}

} // namespace
} // namespace cafmq::group_legacy_test::group_legacy_test
