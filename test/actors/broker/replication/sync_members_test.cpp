#include <doctest/doctest.h>

#include "actors/broker/replication/sync_members.hpp"
#include "support/failed_assertion.hpp"

namespace sync_members_test {

using namespace cafmq;
using namespace std::chrono_literals;

namespace {

const sync_members::time_point start{1h};
using ids = std::vector<std::int64_t>;

reign agreed(ids in_sync, std::int64_t revision) {
  return {{"broker-a"}, 4, 1, "a:1", std::move(in_sync), revision};
}

/// Member 1 leads.
sync_members led(ids in_sync, std::int32_t quorum = 0) {
  sync_members members;
  members.begin(agreed(std::move(in_sync), 1), quorum, "disk 1", start + 2s);
  return members;
}

std::optional<change_in_sync> propose(sync_members& members, sync_members::time_point now,
                                      const sync_members::policy& wanted = {}) {
  auto next = members.next_change(now, wanted);
  if (next) REQUIRE(members.propose());
  return next;
}

using sets = std::vector<replica_set>;
const sync_members::policy two_of_three{2, 2};

} // namespace

TEST_CASE("sync_members: a newcomer is waited for before the controllers count on it") {
  auto members = led({1});
  CHECK_FALSE(propose(members, start));
  CHECK(members.available().empty());
  members.see({{2}, {"disk 2"}});
  const auto wish = propose(members, start);
  REQUIRE(wish);
  CHECK(wish->in_sync == ids{1, 2});
  CHECK(wish->copy_ids == std::vector<std::string>{"disk 1", "disk 2"});
  CHECK(members.available() == ids{2});
  CHECK_FALSE(propose(members, start)); // one at a time
  members.settle();
  CHECK(members.learn(agreed({1, 2}, 2), 0));
  CHECK(members.available() == ids{2});
  CHECK_FALSE(propose(members, start));
}

TEST_CASE("sync_members: one that is lost is waited for until the controllers have agreed") {
  auto members = led({1});
  members.see({{2}, {"disk 2"}});
  REQUIRE(propose(members, start));
  members.settle();
  members.learn(agreed({1, 2}, 2), 0);
  members.see({{}, {}});
  CHECK_FALSE(propose(members, start + 1s)); // a reign has just begun
  const auto wish = propose(members, start + 2s);
  REQUIRE(wish);
  CHECK(wish->in_sync == ids{1});
  CHECK(members.available() == ids{2});
  members.settle();
  members.learn(agreed({1}, 3), 0);
  CHECK(members.available().empty());
}

TEST_CASE("sync_members: a change whose answer got lost may count, until a later one is known") {
  auto members = led({1});
  members.see({{2}, {"disk 2"}});
  REQUIRE(propose(members, start));
  members.settle();
  members.see({{}, {}}); // lost again, and maybe in sync by the controllers
  CHECK(members.available() == ids{2});
  CHECK_FALSE(members.learn(agreed({1}, 1), 0));
  const auto wish = propose(members, start);
  REQUIRE(wish);
  CHECK(wish->in_sync == ids{1});
  CHECK(members.available() == ids{2});
  members.settle();
  CHECK(members.learn(agreed({1}, 2), 0));
  CHECK(members.available().empty());
}

TEST_CASE("sync_members: a member that is back with another disk is told anew") {
  auto members = led({1});
  members.see({{2}, {"disk 2"}});
  REQUIRE(propose(members, start));
  members.settle();
  members.learn(agreed({1, 2}, 2), 0);
  members.see({{2}, {"a new disk"}});
  const auto wish = propose(members, start);
  REQUIRE(wish);
  CHECK(wish->copy_ids[1] == "a new disk");
}

TEST_CASE("sync_members: a member that does not live is dropped at once, and then not waited for") {
  auto members = led({1, 2, 3});
  members.see({{3}, {"disk 3"}});
  CHECK_FALSE(propose(members, start)); // 2 may come
  members.miss({2});
  const auto wish = propose(members, start);
  REQUIRE(wish);
  CHECK(wish->in_sync == ids{1, 3});
  CHECK(members.available() == ids{2, 3});
  members.settle();
  members.learn(agreed({1, 3}, 2), 0);
  CHECK(members.available() == ids{3});
}

TEST_CASE("D30 sync_members: both sets are waited for while the controllers may have either") {
  auto members = led({1, 2, 3}, 2);
  members.see({{2}, {"disk 2"}});
  REQUIRE(members.next_change(start + 2s, two_of_three));
  const sets both{{{1, 2, 3}, 2}, {{1, 2}, 0}};
  CHECK(members.required() == both);
  members.settle(); // it was never sent
  CHECK(members.required() == sets{both[0]});
  REQUIRE(propose(members, start + 2s, two_of_three));
  members.settle(); // the response was lost
  CHECK(members.required() == both);
  members.learn(agreed({1, 2}, 2), 0);
  CHECK(members.required() == sets{both[1]});
}

TEST_CASE("D30 sync_members: a change that was overtaken while it was prepared is not sent") {
  auto members = led({1, 2, 3}, 2);
  members.see({{2}, {"disk 2"}});
  REQUIRE(members.next_change(start + 2s, two_of_three));
  members.learn(agreed({1, 3}, 2), 0);
  CHECK_FALSE(members.propose());
}

TEST_CASE("D30 sync_members: a quorum that is not known counts as all, and is proposed again") {
  auto members = led({1, 2});
  members.see({{2, 3}, {"disk 2", "disk 3"}});
  CHECK(propose(members, start, two_of_three)->quorum == 2);
  members.settle();
  members.learn(agreed({1, 2, 3}, 2), -1);
  CHECK(members.required() == sets{{{1, 2, 3}, 0}});
  CHECK(propose(members, start)->quorum == 0);
}

TEST_CASE("D31 sync_members: slaves stay electable while the master acknowledges nothing") {
  auto members = led({1, 2, 3}, 2);
  CHECK_FALSE(propose(members, start + 2s, two_of_three));
  CHECK(members.available().empty());
  CHECK(members.required() == sets{{{1, 2, 3}, 2}});
  auto with_due_timers = two_of_three;
  with_due_timers.drops_stopped = true;
  members.miss({2});
  CHECK_FALSE(propose(members, start + 2s, with_due_timers)); // 3 may be about to take over
  members.miss({2, 3});
  CHECK_FALSE(propose(members, start + 2s, two_of_three));
  CHECK(propose(members, start + 2s, with_due_timers)->in_sync == ids{1});
}

TEST_CASE("D31 sync_members: a new master does not wait for a slave that another can replace") {
  auto members = led({1, 2});
  CHECK_FALSE(propose(members, start, two_of_three));
  members.see({{3}, {"disk 3"}});
  const auto wish = propose(members, start, two_of_three);
  REQUIRE(wish);
  CHECK(wish->in_sync == ids{1, 3});
}

TEST_CASE("sync_members: a member without a store id fails an assertion before it is proposed") {
  auto members = led({1});
  members.see({{2, 3}, {"disk 2"}});
  CHECK(test::fails_assertion("copy_ids.size()", [&] { members.next_change(start, {}); }));
}

} // namespace sync_members_test
