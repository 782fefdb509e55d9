#include "actors/broker/consumer_group/carried_positions.hpp"
#include "actors/broker/consumer_group/progress_fixture.hpp"
#include "actors/broker/consumer_group/reset_table.hpp"
#include "actors/rules/tool_client.hpp"
#include "messages/errors.hpp"

namespace cafmq::progress_machine_offsets_test {
namespace {

using fixture = test::progress_fixture;

TEST_CASE_FIXTURE(fixture, "progress_machine: a reset refuses commits of an older generation") {
  join(a);
  machine.reset({{first, {20}}});
  commit(a, first, 90);
  commit(a, second, 90);
  CHECK(offset_in(first) == 20);
  CHECK(offset_in(second) == 90);
  CHECK(claim(a, first));
  machine.unlock(a, {first});
  commit(a, first, 21);
  CHECK(offset_in(first) == 21);
}

TEST_CASE_FIXTURE(fixture, "progress_machine: a tool may commit in a member's queue") {
  join(a);
  CHECK(claim(a, first));
  commit({tool_client(), 0}, first, 30);
  CHECK(offset_in(first) == 30);
}

TEST_CASE_FIXTURE(fixture, "progress_machine: a waiting claim does not hold up a reset") {
  join(a, false);
  rebalance();
  join(b);
  CHECK_FALSE(claim(b, first));
  machine.reset({{first, {20}}});
  rebalance();
  CHECK(machine.take_effects().finished_resets.empty());
  machine.release(a, {{first, {90}}});
  CHECK(machine.take_effects().finished_resets.size() == 1);
  CHECK(offset_in(first) == 20);
}

TEST_CASE_FIXTURE(fixture, "progress_machine: a skip keeps what the member commits meanwhile") {
  std::int64_t committed = 0;
  SUBCASE("before the target") { committed = 8; }
  SUBCASE("beyond the target") { committed = 90; }
  join(a, false);
  rebalance();
  machine.reset({{first, {20}}}, {first});
  rebalance();
  machine.release(a, {{first, {committed}}});
  CHECK(offset_in(first) == std::max<std::int64_t>(committed, 20));
}

TEST_CASE_FIXTURE(fixture, "progress_machine: a waiting claimant does not undo the last commit") {
  const auto after_push_commit = [this](std::int64_t offset) {
    REQUIRE_FALSE(machine.commit(b, {{"g"}, b.client, {{first, {offset}}}, true}, b.process));
    return offset_in(first);
  };
  join(a, false);
  rebalance();
  join(b);
  CHECK_FALSE(claim(b, first));
  machine.release(a, {{first, {8}}});
  CHECK(after_push_commit(0) == 8);
  CHECK(after_push_commit(7) == 8);
  CHECK(after_push_commit(9) == 9);
  CHECK(after_push_commit(3) == 3); // it may undo its own
}

TEST_CASE_FIXTURE(fixture, "progress_machine: a push consumer does not undo another's commit") {
  const auto after_commit_of = [this](const group_member& who, std::int64_t offset) {
    REQUIRE_FALSE(machine.commit(who, {{"g"}, who.client, {{first, {offset}}}, true}, who.process));
    return offset_in(first);
  };
  join(a);
  CHECK(claim(a, first));
  CHECK(after_commit_of(a, 18) == 18);
  join(b);
  CHECK(claim(b, first));
  SUBCASE("at the same master") {}
  SUBCASE("after a failover") {
    confirm();
    fail_over();
    CHECK(after_commit_of({}, 10) == 18); // before its heartbeat
    join(b);
  }
  CHECK(after_commit_of(b, 10) == 18);
  CHECK(after_commit_of(b, 18) == 18);
  CHECK(after_commit_of(b, 17) == 18);
  CHECK(after_commit_of({tool_client(), 0}, 15) == 15);
  commit(b, first, 2'000'000); // beyond the end
  CHECK(after_commit_of(b, 20) == 20);
}

TEST_CASE_FIXTURE(fixture, "progress_machine: a start waits for the log, later commits do not") {
  join(a);
  CHECK(machine.claim(a, {a.client, first, {50}, position_origin::start}, now)->is_granted);
  CHECK(machine.has_unconfirmed_start(first));
  confirm();
  commit(a, first, 60);
  CHECK_FALSE(machine.has_unconfirmed_start(first));
  fail_over();
  CHECK(offset_in(first) == 50);
}

TEST_CASE_FIXTURE(fixture, "progress_machine: no member inherits an unconfirmed start") {
  join(a, false);
  rebalance();
  commit(a, first, 50);
  CHECK(machine.leave(a, now));
  join(b, false);
  rebalance();
  CHECK_FALSE(machine.owners().is_in_use(first));
  CHECK(machine.owners().owner_of(second) == b);
  confirm();
  rebalance();
  CHECK(machine.owners().owner_of(first) == b);
}

TEST_CASE_FIXTURE(fixture, "progress_machine: later masters move only who has missed a reset") {
  const auto is_moved = [this](const group_member& who) {
    machine.take_effects();
    join(who);
    return !machine.take_effects().notices.empty();
  };
  join(a);
  CHECK(claim(a, first));
  machine.end_process(a.process, progress_machine::process_end::cut_off, now);
  join(b);
  machine.reset({{first, {20}}});
  machine.hear(b, now);
  CHECK(claim(b, first));
  for (int i = 0; i < 2; ++i) {
    confirm();
    fail_over();
  }
  CHECK_FALSE(is_moved(b));
  CHECK(is_moved(a));
}

TEST_CASE_FIXTURE(fixture, "progress_machine: each connection is moved until the client obeys") {
  const auto is_moved_again = [this] {
    machine.end_process(a.process, progress_machine::process_end::cut_off, now);
    machine.take_effects();
    join(a);
    return !machine.take_effects().notices.empty();
  };
  join(a);
  CHECK(claim(a, first));
  machine.reset({{first, {20}}});
  confirm();
  SUBCASE("at the same master") {}
  SUBCASE("after a failover") { fail_over(); }
  CHECK(is_moved_again());
  machine.hear(a, now);
  machine.lock(a, {first}, now); // an orderly consumer locks before it pulls
  confirm();
  SUBCASE("with a failover after a lock") { fail_over(); }
  CHECK(is_moved_again());
  CHECK(claim(a, first));
  CHECK_FALSE(is_moved_again());
}

TEST_CASE_FIXTURE(fixture, "progress_machine: who assigns its queues hears of a missed reset") {
  auto request = join_request(a.client, false);
  request.sharing.strategy = "NONE";
  const auto rejoin = [&] {
    machine.end_process(a.process, progress_machine::process_end::cut_off, now);
    machine.take_effects();
    REQUIRE(machine.join(request, a.process, a.process, now));
    return machine.take_effects().notices;
  };
  CHECK(rejoin().empty());
  commit(a, first, 500);
  commit(a, second, 500);
  CHECK(machine.check_reset());
  machine.end_process(a.process, progress_machine::process_end::cut_off, now);
  machine.reset({{first, {20}}});
  confirm();
  SUBCASE("at the same master") {}
  SUBCASE("after a failover") { fail_over(); }
  const auto notices = rejoin();
  REQUIRE(notices.size() == 1);
  const auto& told = std::get<queue_assignment>(notices.front().content).queues;
  REQUIRE(told.size() == 1);
  CHECK(told.front().queue == first);
  CHECK(told.front().committed == queue_offset{20});
  CHECK(rejoin().empty());
}

TEST_CASE_FIXTURE(fixture, "reset_table: a reset is kept as long as messages from before it") {
  reset_table resets;
  resets.raise_generation(first);
  const auto expires_at = [&](std::int64_t min) {
    return resets.expire([=](const local_queue&) { return queue_bounds{{min}, {min + 100}}; });
  };
  CHECK_FALSE(expires_at(0));
  CHECK_FALSE(expires_at(99));
  CHECK(resets.to_save({}).size() == 1);
  CHECK(expires_at(101));
  CHECK(resets.to_save({}).empty());
}

TEST_CASE_FIXTURE(fixture, "progress_machine: a topic can be removed once nobody subscribes") {
  join(a);
  machine.reset({{first, {20}}});
  CHECK(machine.subscriptions().contains(first.topic));
  CHECK(machine.leave(a, now));
  confirm();
  CHECK_FALSE(machine.subscriptions().contains(first.topic));
  CHECK(machine.forget(first.topic, now));
  confirm();
  CHECK(machine.offsets().all().empty());
  CHECK(saved.owners.empty());
}

TEST_CASE_FIXTURE(fixture, "reset_table: a client hears of each reset that it has missed, once") {
  reset_table resets;
  resets.raise_generation(first);
  CHECK(resets.join(a.client) == std::vector{first});
  resets.raise_generation(second);
  CHECK(resets.is_stale(a.client, second));
  CHECK_FALSE(resets.is_stale(b.client, second));
  CHECK(resets.join(a.client) == std::vector{second});
  CHECK(resets.join(a.client).empty());
}

} // namespace
} // namespace cafmq::progress_machine_offsets_test
