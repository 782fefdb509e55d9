#include <doctest/doctest.h>

#include "actors/broker/replication/copy_plan.hpp"
#include "actors/broker/replication/copy_table.hpp"

namespace copy_table_test {

using namespace cafmq;
using namespace std::chrono_literals;

namespace {

struct table_stage {
  copy_table table{{20s, 15s, 1000}};
  copy_table::time_point now{100s};

  /// Replica 9 is the master.
  void require(copy_rule rule, const std::vector<std::int64_t>& slaves, std::int32_t quorum = 0,
               log_position epoch_start = {}) {
    replica_set set{slaves, quorum};
    set.members.push_back(9);
    table.require({1, rule, slaves, true, {set}, epoch_start}, 9);
  }
  void follow(std::int64_t member) {
    table.follow(member, "10.0.0." + std::to_string(member) + ":1", "disk", now);
  }
  void hear(std::int64_t member, std::int64_t position, std::int64_t end) {
    REQUIRE(table.hear(member, {position}, {end}, now));
  }
};

log_extent log_of(std::int64_t begin, std::int64_t end, std::vector<log_epoch> epochs) {
  return {{begin}, {end}, std::move(epochs)};
}

followed_log other_log(log_extent log, std::int64_t common_end) {
  followed_log result;
  result.log = std::move(log);
  result.common_end = {common_end};
  return result;
}

} // namespace

TEST_CASE_FIXTURE(table_stage, "D6: a synchronous master counts the slave that is the furthest") {
  require(copy_rule::one_copy, {});
  CHECK_FALSE(table.progress({500}).has_copies);
  follow(1);
  follow(2);
  hear(1, 300, 500);
  hear(2, 450, 500);
  CHECK(table.progress({500}).copied.value == 450);
  CHECK(table.progress({500}).has_copies);
  CHECK_FALSE(table.progress({5000}).has_copies); // too far behind to be waited for
}

TEST_CASE_FIXTURE(table_stage,
                  "a synchronous master does not wait for a slave that refuses its log") {
  require(copy_rule::one_copy, {});
  follow(1); // and finds that its own log is another one
  CHECK_FALSE(table.progress({500}).has_copies);
  hear(1, 0, 500);
  CHECK(table.progress({500}).has_copies);
}

TEST_CASE_FIXTURE(table_stage,
                  "D18: with controllers every member in sync has what was confirmed") {
  require(copy_rule::all_copies, {1, 2});
  follow(1);
  hear(1, 500, 500);
  CHECK(table.progress({500}).copied.value == 0); // member 2 may be the next master, and lacks it
  follow(2);
  hear(2, 400, 500);
  CHECK(table.progress({500}).copied.value == 400);
}

TEST_CASE_FIXTURE(table_stage, "D30: a quorum does not wait for the slowest slave") {
  require(copy_rule::all_copies, {1, 2}, 2, {300});
  follow(1);
  follow(2);
  hear(1, 300, 500);
  hear(2, 100, 500);
  CHECK(table.progress({500}).copied.value == 100); // nothing of this epoch is on a quorum
  hear(1, 500, 500);
  CHECK(table.progress({500}).copied.value == 500);
  CHECK(table.committed_in({{2, 9}}).value == 100); // not ready to replace the set
  table.set_limits({}, 3);
  CHECK(table.progress({500}).copied.value == 100);
}

TEST_CASE_FIXTURE(table_stage,
                  "a slave under load stays in sync though it never has the very end") {
  follow(1);
  hear(1, 100, 100);
  for (int i = 2; i < 100; ++i) {
    now += 1s;
    hear(1, i * 100 - 100, i * 100);
  }
  CHECK(table.in_sync(now) == std::vector<std::int64_t>{1});
  now += 16s;
  CHECK(table.in_sync(now).empty());
  CHECK(table.expire(now).empty());
  now += 5s;
  CHECK(table.expire(now) == std::vector<std::int64_t>{1});
  CHECK_FALSE(table.hear(1, {0}, {0}, now));
}

TEST_CASE_FIXTURE(table_stage, "a slave that hangs is not waited for until it has caught up anew") {
  auto pass = [&](std::chrono::milliseconds time) {
    for (const auto end = now + time; now < end; table.drop_slow(now))
      now += 250ms;
  };
  follow(1);
  hear(1, 100, 100);
  pass(4s); // it waits for news
  CHECK(table.in_sync(now) == std::vector<std::int64_t>{1});
  table.serve(1, now);
  pass(2s);
  CHECK(table.in_sync(now).size() == 1);
  pass(500ms);
  CHECK(table.in_sync(now).empty());
  require(copy_rule::one_copy, {});
  CHECK_FALSE(table.progress({200}).has_copies);
  require(copy_rule::all_copies, {1}); // the controllers have not agreed yet
  CHECK(table.progress({200}).copied.value == 100);
  require(copy_rule::all_copies, {});
  CHECK_FALSE(table.progress({200}).has_copies);
  hear(1, 200, 200);
  CHECK(table.in_sync(now) == std::vector<std::int64_t>{1});
}

TEST_CASE_FIXTURE(table_stage, "a master that was halted itself gives its slaves another chance") {
  follow(1);
  hear(1, 100, 100);
  table.drop_slow(now);
  table.serve(1, now);
  now += 10s;
  table.drop_slow(now);
  CHECK(table.in_sync(now).size() == 1);
}

TEST_CASE("a log without common messages is kept until an operator or a reign says otherwise") {
  const auto own = log_of(0, 900, {{1, {0}}});
  const auto other = other_log(log_of(0, 500, {{7, {0}}}), -1);
  const auto plan = plan_copy(own, other, follow_mode::follow, false);
  CHECK(plan.next == copy_plan::how::refuse);
  CHECK(plan.problem.find("cluster promote BROKER 0 --force") != std::string::npos);
  CHECK(plan_copy(own, other, follow_mode::follow, true).next == copy_plan::how::begin_anew);
}

TEST_CASE("a master that returns takes what continues its log, and nothing else") {
  using enum copy_plan::how;
  const auto own = log_of(0, 900, {{1, {0}}});
  const auto longer = other_log(log_of(0, 950, {{1, {0}}}), 900);
  const auto shorter = other_log(log_of(0, 800, {{1, {0}}}), 800);
  const auto empty = other_log(log_of(0, 0, {}), -1);
  CHECK(plan_copy(own, longer, follow_mode::catch_up, false).next == go_on);
  CHECK(plan_copy(own, shorter, follow_mode::catch_up, false).next == nothing_more);
  CHECK(plan_copy(own, empty, follow_mode::catch_up, false).next == nothing_more);
  auto torn = own;
  torn.doubtful_bytes = 200;
  const auto as_long = [&](std::int64_t end) { return other_log(log_of(0, end, {{1, {0}}}), 700); };
  CHECK(plan_copy(torn, as_long(900), follow_mode::catch_up, false).next == go_on);
  CHECK(plan_copy(torn, as_long(899), follow_mode::catch_up, false).next == nothing_more);
  const auto lost_disk = log_of(0, 0, {});
  CHECK(plan_copy(lost_disk, longer, follow_mode::catch_up, false).next == begin_anew);
}

TEST_CASE_FIXTURE(table_stage, "copy_table: a slave with pieces in flight stays in sync under "
                               "load, until it stops acknowledging them") {
  require(copy_rule::all_copies, {});
  follow(1);
  hear(1, 100, 100);
  for (std::int64_t position = 100; position < 700; ++position) {
    now += 100ms;
    table.hear(1, {position}, {position + 3}, now, {position + 2});
    table.serve(1, now);
    table.drop_slow(now);
  }
  CHECK(table.in_sync(now).size() == 1);
  table.hear(1, {700}, {702}, now, {702}); // nothing more is served
  for (int i = 0; i < 10; ++i)
    table.drop_slow(now += 250ms);
  CHECK(table.in_sync(now).empty());
}

TEST_CASE_FIXTURE(table_stage, "D30: the slaves alone are a quorum for what both have") {
  require(copy_rule::all_copies, {1, 2}, 2);
  follow(1);
  follow(2);
  hear(1, 300, 400);
  hear(2, 100, 400);
  CHECK(table.progress({400}).copied.value == 300);
  CHECK(table.progress({400}).copied_by_slaves.value == 100);
  require(copy_rule::all_copies, {1, 2});
  CHECK(table.progress({400}).copied_by_slaves.value == 0);
}

TEST_CASE_FIXTURE(table_stage, "copy_table: a slave that is always one sync behind is in sync") {
  follow(1);
  for (std::int64_t end = 200; end < 500; end += 100, now += 20ms)
    REQUIRE(table.hear(1, {end - 100}, {end}, now, {end}));
  CHECK(table.in_sync(now) == std::vector<std::int64_t>{1});
}

TEST_CASE_FIXTURE(table_stage, "copy_table: a slave that fetches and confirms nothing hangs") {
  follow(1);
  hear(1, 100, 100);
  for (std::int64_t end = 200; end < 1'400; end += 100, now += 250ms) {
    REQUIRE(table.hear(1, {100}, {end}, now, {end}));
    table.drop_slow(now);
  }
  CHECK(table.in_sync(now).empty());
}

} // namespace copy_table_test
