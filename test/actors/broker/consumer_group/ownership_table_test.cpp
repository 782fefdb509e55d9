#include <array>
#include <doctest/doctest.h>
#include <random>
#include <string>

#include "actors/broker/consumer_group/ownership_table.hpp"
#include "messages/subscription.hpp"

using namespace std::chrono_literals;

namespace cafmq::ownership_table_test::ownership_table_test {
namespace {

using time_point = ownership_table::time_point;
using news = ownership_table::news;
using queues = std::vector<local_queue>;
using state = ownership_table::state;
using farewell = ownership_table::farewell;

constexpr time_point start{};
const group_member a{{"a"}, 1};
const group_member b{{"b"}, 2};
const group_member c{{"c"}, 3};
const group_member foreign{{"java"}, 4}; // chooses its queues itself
const group_member other_foreign{{"go"}, 5};
const local_queue q0{{"orders"}, {0}};
const local_queue q1{{"orders"}, {1}};
const local_queue q2{{"orders"}, {2}};

struct fixture {
  ownership_table table{{20s, 60s}, 1'000};
  queues of(const group_member& who) const { return table.assignment_of(who).queues; }
};

TEST_CASE_FIXTURE(fixture,
                  "ownership_table: free queues are given at once, and everybody is told") {
  CHECK(table.want({a, b}, {{q0, a}, {q1, a}}, start) == news{a, b});
  CHECK(of(a) == queues{q0, q1});
  CHECK(of(b).empty());
  CHECK(table.assignment_of(b).revision > 1'000); // told that it has none
  CHECK(table.want({a, b}, {{q0, a}, {q1, a}}, start).empty());
}

TEST_CASE_FIXTURE(fixture, "C2 ownership_table: a queue moves only after its owner released it") {
  table.want({a}, {{q0, a}, {q1, a}}, start);
  CHECK(table.want({a, b}, {{q0, a}, {q1, b}}, start) == news{a, b});
  CHECK(of(a) == queues{q0});
  CHECK(of(b).empty());
  CHECK(table.owner_of(q1) == a);
  CHECK(table.release(b, {q1}).empty()); // not b's to release
  CHECK(table.release(a, {q0}).empty()); // nobody asked
  CHECK(table.release(a, {q1}) == news{b});
  CHECK(of(b) == queues{q1});
}

TEST_CASE_FIXTURE(fixture,
                  "ownership_table: a queue that is wanted back waits for the release too") {
  table.want({a}, {{q0, a}}, start);
  table.want({a, b}, {{q0, b}}, start);
  CHECK(table.want({a, b}, {{q0, a}}, start).empty()); // b is gone meanwhile, say
  CHECK(of(a).empty());
  CHECK(table.release(a, {q0}) == news{a});
  CHECK(of(a) == queues{q0});
}

TEST_CASE_FIXTURE(fixture, "C15 ownership_table: a leaving member's queues are given at once") {
  table.want({a, b}, {{q0, a}, {q1, b}}, start);
  table.remove(a, farewell::left);
  CHECK(table.want({b}, {{q0, b}, {q1, b}}, start) == news{b});
  CHECK(of(b) == queues{q0, q1});
  CHECK(table.assignment_of(a).revision == 0);
}

TEST_CASE_FIXTURE(fixture, "C15 ownership_table: death in the middle of a hand-over ends it") {
  table.want({a}, {{q0, a}}, start);
  table.want({a, b}, {{q0, b}}, start);
  table.remove(a, farewell::silent);
  CHECK(table.want({b}, {{q0, b}}, start) == news{b});
  CHECK(of(b) == queues{q0});
  CHECK_FALSE(table.next_deadline());
}

TEST_CASE_FIXTURE(fixture, "ownership_table: a queue that is not released in time is taken") {
  table.want({a}, {{q0, a}}, start);
  table.want({a, b}, {{q0, b}}, start + 1s);
  CHECK(*table.next_deadline() == start + 21s);
  CHECK(table.expire(start + 20'999ms).empty());
  CHECK(table.expire(start + 21s) == news{b});
  CHECK(of(b) == queues{q0});
  CHECK_FALSE(table.next_deadline());
  CHECK(table.release(a, {q0}).empty()); // too late
}

TEST_CASE_FIXTURE(fixture, "C4 ownership_table: what an evicted member commits late is void") {
  table.want({a}, {{q0, a}, {q1, a}}, start);
  table.want({a, b}, {{q0, b}, {q1, a}}, start);
  CHECK(table.may_commit(a, q0)); // it stops, and commits
  table.expire(start + 20s);
  CHECK_FALSE(table.may_commit(a, q0));
  CHECK(table.may_commit(a, q1));
  CHECK(table.may_commit(b, q0));
  CHECK(table.may_commit({}, q0)); // a tool may always
  table.want({a, b}, {{q0, a}, {q1, a}}, start + 20s);
  CHECK_FALSE(table.may_commit(a, q0)); // not yet
  table.release(b, {q0});
  CHECK(table.may_commit(a, q0));
}

TEST_CASE_FIXTURE(fixture,
                  "C4 ownership_table: who lost a queue sets nobody back who had it afterwards") {
  table.want({a}, {{q0, a}}, start);
  table.remove(a, farewell::silent);
  table.want({}, {}, start); // nobody is left
  CHECK_FALSE(table.may_commit(a, q0));
  table.want({b}, {{q0, b}}, start);
  CHECK_FALSE(table.may_commit(a, q0));
  table.remove(b, farewell::silent); // as a was
  table.want({c}, {{q0, c}}, start);
  CHECK_FALSE(table.may_commit(a, q0));
  CHECK_FALSE(table.may_commit(b, q0));
  CHECK(table.may_commit(c, q0));
  table.remove(c, farewell::left);
  table.want({}, {}, start);
  CHECK_FALSE(table.may_commit(a, q0));
  CHECK_FALSE(table.may_commit(b, q0));
  CHECK(table.may_commit({{"d"}, 7}, q0)); // it lost nothing
}

TEST_CASE_FIXTURE(fixture, "ownership_table: it remembers so many evictions and no more") {
  std::map<local_queue, group_member> owners;
  for (std::int32_t i = 0; i <= static_cast<std::int32_t>(ownership_table::evictions_max); ++i)
    owners[{{"orders"}, {i}}] = a;
  table.want({a}, owners, start);
  table.remove(a, farewell::silent);
  CHECK(table.may_commit(a, q0)); // the oldest
  CHECK_FALSE(table.may_commit(a, q1));
}

TEST_CASE_FIXTURE(fixture,
                  "ownership_table: what an owner commits for a topic that was deleted is void") {
  const local_queue other{{"bills"}, {0}};
  table.want({a}, {{q0, a}, {other, a}}, start);
  CHECK(table.forget({"orders"}, start) == news{a});
  CHECK(of(a) == queues{other});
  CHECK_FALSE(table.may_commit(a, q0));
  CHECK(table.may_commit(a, other));
  CHECK(table.may_commit({}, q0));
  CHECK(table.want({a}, {{q0, a}, {other, a}}, start).empty()); // made again, and a is at work
  CHECK_FALSE(table.may_commit(a, q0));
  CHECK(table.release(a, {q0}) == news{a});
  CHECK(table.may_commit(a, q0));
}

TEST_CASE_FIXTURE(fixture,
                  "ownership_table: a queue that nobody shall have is taken, then forgotten") {
  table.want({a}, {{q0, a}, {q1, a}}, start);
  CHECK(table.want({a}, {{q1, a}}, start) == news{a});
  CHECK(of(a) == queues{q1});
  CHECK(table.owner_of(q0) == a);
  CHECK(table.release(a, {q0}).empty());
  CHECK(table.owner_of(q0) == group_member{});
}

TEST_CASE_FIXTURE(fixture, "ownership_table: who stops sharing gives back like anybody else") {
  table.want({a, b}, {{q0, a}, {q1, b}}, start);
  CHECK(table.want({b}, {{q0, b}, {q1, b}}, start) == news{a});
  CHECK(of(a).empty());
  CHECK(table.release(a, {q0}) == news{b});
}

TEST_CASE_FIXTURE(fixture, "ownership_table: every way of a queue") {
  CHECK(table.state_of(q0) == state::free);
  table.want({a}, {{q0, a}}, start);
  CHECK(table.state_of(q0) == state::assigned);
  table.want({a, b}, {{q0, b}}, start);
  CHECK(table.state_of(q0) == state::moving);
  table.release(a, {q0});
  CHECK(table.owner_of(q0) == b);
  table.remove(b, farewell::left);
  CHECK(table.state_of(q0) == state::free);
  CHECK(table.claim(foreign, q0, start).is_granted);
  CHECK(table.state_of(q0) == state::claimed);
  table.release(foreign, {q0});
  CHECK(table.state_of(q0) == state::free);
}

TEST_CASE_FIXTURE(fixture,
                  "O3 ownership_table: a locked queue stays with its owner while it lives") {
  table.want({a}, {{q0, a}, {q1, a}}, start);
  CHECK(table.lock(a, q0));
  table.want({a, b}, {{q0, b}, {q1, b}}, start);
  CHECK_FALSE(table.lock(b, q0));
  CHECK(table.lock(a, q0)); // it is at work, and says so
  auto now = start;
  for (; now < start + 600s; now += 30s) {
    table.hear(a, now);
    CHECK(table.expire(now + 29s) == (now == start ? news{b} : news{}));
    CHECK(table.owner_of(q0) == a);
  }
  CHECK(of(b) == queues{q1}); // which was not locked, and is taken after 20 s
  CHECK(table.release(a, {q0}) == news{b});
  CHECK(of(b) == queues{q0, q1});
  CHECK(table.lock(b, q0));
}

TEST_CASE_FIXTURE(fixture,
                  "O4 ownership_table: a locked queue is taken from an owner that is silent") {
  table.want({a}, {{q0, a}}, start);
  table.lock(a, q0);
  table.hear(a, start + 10s);
  table.want({a, b}, {{q0, b}}, start + 15s);
  CHECK(*table.next_deadline() == start + 70s);
  CHECK(table.expire(start + 69'999ms).empty());
  CHECK(table.expire(start + 70s) == news{b});
  CHECK_FALSE(table.may_commit(a, q0));
  CHECK_FALSE(table.lock(a, q0));
  CHECK(table.lock(b, q0));
}

TEST_CASE_FIXTURE(fixture,
                  "O4 ownership_table: an owner that does not name a queue has given it back") {
  table.want({a}, {{q0, a}, {q1, a}, {q2, a}}, start);
  table.lock(a, q0);
  table.lock(a, q1);
  CHECK(table.keep_only(a, {}).empty()); // nobody asked for them
  table.want({a, b}, {{q0, b}, {q1, b}, {q2, b}}, start);
  CHECK(table.keep_only(b, {}).empty());
  CHECK(table.keep_only(a, {q0, q1}).empty());
  CHECK(table.keep_only(a, {q0}) == news{b});
  CHECK(of(b) == queues{q1}); // q2 was never locked: a may not know of it yet
  CHECK(table.keep_only(a, {}) == news{b});
  CHECK(of(b) == queues{q0, q1});
}

TEST_CASE_FIXTURE(fixture,
                  "O3 ownership_table: an unlocked queue is taken in time, lively owner or not") {
  table.want({a}, {{q0, a}}, start);
  table.lock(a, q0);
  table.unlock(b, q0); // not b's to unlock
  table.want({a, b}, {{q0, b}}, start);
  CHECK(table.expire(start + 20s).empty());
  table.unlock(a, q0);
  CHECK(table.expire(start + 20s) == news{b});
}

TEST_CASE_FIXTURE(fixture, "ownership_table: a client that comes back is another owner") {
  const group_member again{{"a"}, 9};
  table.want({a}, {{q0, a}}, start);
  CHECK(table.want({again}, {{q0, again}}, start) == news{a, again});
  CHECK(of(again).empty());
  CHECK_FALSE(table.may_commit(again, q0));
  CHECK(table.may_commit(a, q0)); // its last
  CHECK(table.release(a, {q0}) == news{again});
  CHECK(table.may_commit(again, q0));
  CHECK_FALSE(table.may_commit(a, q0));
  table.remove(a, farewell::silent);
  CHECK(table.owner_of(q0) == again);
}

TEST_CASE_FIXTURE(fixture, "ownership_table: who is told its queues gives way to who chooses") {
  table.want({a}, {{q0, a}, {q1, a}}, start);
  auto first = table.claim(foreign, q0, start);
  CHECK_FALSE(first.is_granted); // a is still at work in it
  CHECK(first.told == news{a});
  CHECK(of(a) == queues{q1});
  CHECK(table.claimed() == std::set<local_queue>{q0});
  CHECK(table.want({a}, {{q1, a}}, start).empty());
  CHECK(table.release(a, {q0}).empty());
  CHECK(table.owner_of(q0) == foreign);
  CHECK(table.claim(foreign, q0, start + 20s).is_granted);
  CHECK_FALSE(table.may_commit(a, q0));
  CHECK(table.may_commit(foreign, q0));
}

TEST_CASE_FIXTURE(fixture, "ownership_table: of two that choose, the first keeps the queue") {
  CHECK(table.claim(foreign, q0, start).is_granted);
  CHECK_FALSE(table.claim(other_foreign, q0, start).is_granted);
  CHECK(table.lock(foreign, q0));
  CHECK_FALSE(table.lock(other_foreign, q0));
  table.release(foreign, {q0});
  CHECK(table.owner_of(q0) == other_foreign); // it had asked
}

TEST_CASE_FIXTURE(fixture, "ownership_table: a claim that is not repeated ends") {
  table.claim(foreign, q0, start);
  table.claim(foreign, q0, start + 15s);
  CHECK(table.want({a}, {{q0, a}}, start + 15s) == news{a}); // told that it has none
  CHECK(*table.next_deadline() == start + 75s);
  CHECK(table.expire(start + 75s) == news{a});
  CHECK(of(a) == queues{q0});
}

/// Members that obey: what a member was assigned it holds until it is told otherwise and has
/// released it. Judges that no two hold one queue, unless it was taken from one by force.
class obedient_group {
public:
  static constexpr int operations_of_told = 14;
  static constexpr int operations = 18; ///< with those of members that choose

  void apply(int operation) {
    perform(operation);
    REQUIRE(table_.check_invariants() == "");
  }

  void perform(int operation) {
    if (operation == 12) return expire();
    if (operation == 13) return forget();
    if (operation >= 14)
      return choose(operation % 2 == 0 ? foreign : other_foreign, operation < 16);
    auto& who = members_[static_cast<std::size_t>(operation % 3)];
    switch (operation / 3) {
      case 0: join(who); break;
      case 1: go(who, farewell::left); break;
      case 2: go(who, farewell::silent); break;
      default: release(who); break;
    }
  }

  /// All members do as they are told, and who chooses is gone, until nothing more happens.
  void settle() {
    for (const auto& who : {foreign, other_foreign})
      choose(who, false);
    for (int round = 0; round < 3; ++round)
      for (auto& who : members_)
        release(who);
    auto wanted = allocation();
    for (const auto& [queue, owner] : wanted)
      REQUIRE(table_.owner_of(queue) == owner);
    REQUIRE_FALSE(table_.next_deadline());
    for (const auto& who : members_)
      for (const auto& queue : who.held)
        REQUIRE(wanted.at(queue) == who.client);
  }

private:
  struct member {
    group_member client;
    bool is_in = false;
    std::int64_t revision = 0;
    std::set<local_queue> assigned;
    std::set<local_queue> held;
  };

  std::map<local_queue, group_member> allocation() const {
    std::map<local_queue, group_member> result;
    auto sharers = in();
    if (sharers.empty()) return result;
    const auto claimed = table_.claimed();
    for (std::int32_t i = 0; i < 3; ++i)
      if (!claimed.contains({{"orders"}, {i}}))
        result[{{"orders"}, {i}}] = sharers[static_cast<std::size_t>(i) % sharers.size()];
    return result;
  }
  std::vector<group_member> in() const {
    std::vector<group_member> result;
    for (const auto& who : members_)
      if (who.is_in) result.push_back(who.client);
    return result;
  }
  void hear(const news& told) {
    for (const auto& client : told) {
      auto assigned = table_.assignment_of(client);
      for (auto& who : members_) {
        if (who.client != client) continue;
        REQUIRE(who.is_in);
        REQUIRE(assigned.revision > who.revision);
        who.revision = assigned.revision;
        who.assigned = {assigned.queues.begin(), assigned.queues.end()};
        who.held.insert(who.assigned.begin(), who.assigned.end());
      }
    }
    std::map<local_queue, int> holders;
    for (const auto& who : members_)
      for (const auto& queue : who.held)
        REQUIRE(++holders[queue] == 1);
    for (const auto& [queue, count] : holders)
      REQUIRE(table_.state_of(queue) != state::claimed);
    for (const auto& who : members_)
      if (who.is_in) REQUIRE(table_.assignment_of(who.client).revision == who.revision);
  }
  void share_out() { hear(table_.want(in(), allocation(), now_)); }
  void join(member& who) {
    who.is_in = true;
    share_out();
  }
  void go(member& who, farewell how) {
    if (!who.is_in) return;
    table_.remove(who.client, how);
    who.is_in = false;
    who.held.clear();
    who.assigned.clear();
    share_out();
  }
  void release(member& who) {
    queues given;
    for (const auto& queue : who.held)
      if (!who.assigned.contains(queue)) given.push_back(queue);
    for (const auto& queue : given)
      who.held.erase(queue);
    hear(table_.release(who.client, given));
  }
  /// Middle and last queue, so that both foreign members want the last.
  void choose(const group_member& who, bool wanted) {
    const queues own{{{"orders"}, {who == foreign ? 1 : 2}}, {{"orders"}, {2}}};
    if (wanted)
      for (const auto& queue : own)
        hear(table_.claim(who, queue, now_).told);
    else
      hear(table_.release(who, own));
    share_out();
  }
  void expire() {
    now_ += 60s;
    for (auto& who : members_) // by force: it cannot go on, since it holds no pull and no lock
      who.held = who.assigned;
    hear(table_.expire(now_));
  }
  /// The topic is deleted, and at once made again.
  void forget() {
    hear(table_.forget({"orders"}, now_));
    share_out();
  }

  ownership_table table_{{20s, 60s}, 0};
  time_point now_{};
  std::array<member, 3> members_{member{a, false, 0, {}, {}}, member{b, false, 0, {}, {}},
                                 member{c, false, 0, {}, {}}};
};

void explore(const obedient_group& group, int depth, int operations) {
  auto end = group;
  end.settle();
  if (depth == 0) return;
  for (int operation = 0; operation < operations; ++operation) {
    auto next = group;
    next.apply(operation);
    explore(next, depth - 1, operations);
  }
}

TEST_CASE("C2 ownership_table: no two members ever hold one queue, in all orders of four events") {
  explore({}, 4, obedient_group::operations_of_told);
  explore({}, 3, obedient_group::operations);
}

TEST_CASE("C1 ownership_table: after any history every queue finds its owner") {
  for (std::uint32_t seed = 0; seed < 200; ++seed) {
    CAPTURE(seed);
    std::mt19937 chance{seed};
    obedient_group group;
    for (int step = 0; step < 60; ++step)
      group.apply(static_cast<int>(chance() % obedient_group::operations));
    group.settle();
  }
}

} // namespace
TEST_CASE_FIXTURE(
  fixture, "ownership_table: what is taken back for a move is claimed anew before commits count") {
  REQUIRE(table.claim(a, q0, start).is_granted);
  table.revoke(q0);
  CHECK(table.owner_of(q0) == group_member{});
  CHECK_FALSE(table.may_commit(a, q0));
  REQUIRE(table.claim(a, q0, start).is_granted);
  CHECK(table.may_commit(a, q0));
  CHECK(table.check_invariants().empty());
}

TEST_CASE_FIXTURE(fixture, "ownership_table: a revoked queue stays closed while it is locked") {
  REQUIRE(table.claim(a, q0, start).is_granted);
  REQUIRE(table.lock(a, q0));
  CHECK(table.is_in_use(q0));
  table.revoke(q0);
  CHECK_FALSE(table.is_in_use(q0));
  CHECK_FALSE(table.may_commit(a, q0));
  CHECK_FALSE(table.claim(b, q0, start).is_granted);
  REQUIRE(table.claim(a, q0, start).is_granted);
  CHECK(table.may_commit(a, q0));
  CHECK(table.check_invariants().empty());
}

} // namespace cafmq::ownership_table_test::ownership_table_test
