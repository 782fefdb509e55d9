#include <doctest/doctest.h>

#include "actors/broker/replication/sync_members.hpp"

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
sync_members led(ids in_sync) {
  sync_members members;
  members.begin(agreed(std::move(in_sync), 1), "disk 1", start + 2s);
  return members;
}

} // namespace

TEST_CASE("sync_members: a newcomer is waited for before the controllers count on it") {
  auto members = led({1});
  CHECK_FALSE(members.next_change(start));
  CHECK(members.waited_for().empty());
  members.see({{2}, {"disk 2"}});
  const auto wish = members.next_change(start);
  REQUIRE(wish);
  CHECK(wish->in_sync == ids{1, 2});
  CHECK(wish->copy_ids == std::vector<std::string>{"disk 1", "disk 2"});
  CHECK(members.waited_for() == ids{2});
  CHECK_FALSE(members.next_change(start)); // one at a time
  members.settle();
  CHECK(members.learn(agreed({1, 2}, 2)));
  CHECK(members.waited_for() == ids{2});
  CHECK_FALSE(members.next_change(start));
}

TEST_CASE("sync_members: one that is lost is waited for until the controllers have agreed") {
  auto members = led({1});
  members.see({{2}, {"disk 2"}});
  REQUIRE(members.next_change(start));
  members.settle();
  members.learn(agreed({1, 2}, 2));
  members.see({{}, {}});
  CHECK_FALSE(members.next_change(start + 1s)); // a reign has just begun
  const auto wish = members.next_change(start + 2s);
  REQUIRE(wish);
  CHECK(wish->in_sync == ids{1});
  CHECK(members.waited_for() == ids{2});
  members.settle();
  members.learn(agreed({1}, 3));
  CHECK(members.waited_for().empty());
}

TEST_CASE("sync_members: a change whose answer got lost may count, until a later one is known") {
  auto members = led({1});
  members.see({{2}, {"disk 2"}});
  REQUIRE(members.next_change(start));
  members.settle();
  members.see({{}, {}}); // lost again, and maybe in sync by the controllers
  CHECK(members.waited_for() == ids{2});
  CHECK_FALSE(members.learn(agreed({1}, 1)));
  const auto wish = members.next_change(start);
  REQUIRE(wish);
  CHECK(wish->in_sync == ids{1});
  CHECK(members.waited_for() == ids{2});
  members.settle();
  CHECK(members.learn(agreed({1}, 2)));
  CHECK(members.waited_for().empty());
}

TEST_CASE("sync_members: a member that is back with another disk is told anew") {
  auto members = led({1});
  members.see({{2}, {"disk 2"}});
  REQUIRE(members.next_change(start));
  members.settle();
  members.learn(agreed({1, 2}, 2));
  members.see({{2}, {"a new disk"}});
  const auto wish = members.next_change(start);
  REQUIRE(wish);
  CHECK(wish->copy_ids[1] == "a new disk");
}

TEST_CASE("sync_members: a member that does not live is dropped at once, and then not waited for") {
  auto members = led({1, 2, 3});
  members.see({{3}, {"disk 3"}});
  CHECK_FALSE(members.next_change(start)); // 2 may come
  members.miss({2});
  const auto wish = members.next_change(start);
  REQUIRE(wish);
  CHECK(wish->in_sync == ids{1, 3});
  CHECK(members.waited_for() == ids{2, 3});
  members.settle();
  members.learn(agreed({1, 3}, 2));
  CHECK(members.waited_for() == ids{3});
}

} // namespace sync_members_test
