// An allowance covers what its row in the manual says, and no similar case.
#include <algorithm>
#include <doctest/doctest.h>

#include "runtime/testing/scenario/judge/judgement.hpp"
#include "runtime/testing/scenario/judge/told_run.hpp"

namespace cafmq::scenario::narrow_allowances_test {

using namespace std::chrono_literals;
using kind = audit_entry::kind;

struct checked_run : told_run {
  checked_run() { run.ended = run.healed = 200s; }

  verdict check(std::string_view words) const {
    const auto all = judge(of, run);
    const auto found = std::ranges::find_if(
      all, [&](const verdict& one) { return one.promise.find(words) != std::string::npos; });
    REQUIRE(found != all.end());
    return *found;
  }
  bool keeps(std::string_view words) const { return check(words).is_kept; }

  audit_entry& audit(int at, kind what, std::string who = {}, std::int64_t offset = 0) {
    const bool is_position = what == kind::progress || what == kind::first_offset
                             || what == kind::replicated || what == kind::skipped;
    return run.end.audit.emplace_back(audit_entry{std::chrono::milliseconds{at}, what,
                                                  std::move(who), is_position ? "" : shop(0),
                                                  place(offset)});
  }
  void skips(int at, std::chrono::hours length) {
    does(at, deed::skip, {});
    audit(at, kind::skipped).length = length;
  }
  void restarts(int at, const std::string& process) {
    befalls(at, deed::kill, happening::killed, process);
    befalls(at + 1, deed::start, happening::started, process);
  }
};

TEST_CASE("repeats: a fault excuses them only if it is recent and concerns the group") {
  const auto is_excused = [](int at, const std::string& victim) {
    checked_run told;
    told.restarts(at, victim);
    told.goes_well(100'000, 0);
    told.consumed(101'000, 0, 0);
    return told.keeps("comes twice");
  };
  CHECK(is_excused(99'000, "broker-a"));
  CHECK(is_excused(99'000, "billing-1"));
  CHECK_FALSE(is_excused(99'000, "shop"));
  CHECK_FALSE(is_excused(1'000, "broker-a"));
}

TEST_CASE("repeats: a failing listener excuses them only while its message is unfinished") {
  for (const auto retried_at : {1'500, 2'500}) {
    checked_run told;
    told.member().fails_every = 2;
    told.acknowledged(1'000, 0, 0);
    told.add(1'000, happening::begun, "billing-1", told.shop(0), told.place(0));
    told.add(1'000, happening::failed, "billing-1", told.shop(0), told.place(0));
    told.consumed(retried_at, 0, 0);
    told.goes_well(2'000, 1);
    told.consumed(3'000, 1, 1);
    CHECK(told.keeps("comes twice") == (retried_at > 2'000));
  }
}

TEST_CASE_FIXTURE(checked_run, "offsets: one that all replicas had survives a failover") {
  of.controllers = 3;
  of.is_strict = true;
  goes_well(100, 0);
  CHECK(check("do not go back").inputs == 0);
  audit(6'000, kind::replicated, "billing", 1);
  befalls(6'000, deed::power_cut, happening::lost_power, "broker-a");
  CHECK(check("do not go back").inputs == 1);
  CHECK(keeps("do not go back"));
  consumed(9'000, 0, 0);
  CHECK_FALSE(keeps("do not go back"));
  does(8'000, deed::replay, {"billing"});
  CHECK(keeps("do not go back"));
}

TEST_CASE_FIXTURE(checked_run, "keys: one moves only when the queues change") {
  sender().in_order = true;
  acknowledged(100, 0, 0);
  acknowledged(300, 1, 0);
  run.events.back().place.queue = 1;
  CHECK_FALSE(keeps("each key stays"));
  does(200, deed::change_topic, {}, 0, "orders", 2);
  CHECK(check("each key stays").allowed[allowance::moved_key] == 1);
}

TEST_CASE("lanes: they do not turn off the order checks of their parent or of another group") {
  for (const auto* parent : {"billing", "audit"}) {
    checked_run told;
    told.member().in_order = true;
    told.of.clients.push_back(
      {"canary-1", {}, member_role{.group = "canary", .topic = "orders", .lane_of = parent}});
    told.acknowledged(100, 0, 0);
    told.stored(0, 0);
    told.goes_well(200, 1);
    told.consumed(300, 0, 0);
    CHECK_FALSE(told.keeps("orderly members"));
  }
}

TEST_CASE("lanes: a close excuses no message that was sent after the lane was opened again") {
  for (const auto reopened_at : {200, 400}) {
    checked_run told;
    told.of.clients.push_back(
      {"canary-1", {}, member_role{.group = "canary", .topic = "orders", .lane_of = "billing"}});
    told.does(100, deed::close_lane, {"canary"});
    told.does(reopened_at, deed::set_lane, {"canary"}, 50);
    told.goes_well(300, 0);
    told.consumed(500, 0, 0, "canary-1");
    CHECK(told.keeps("one of a group and its lanes") == (reopened_at > 300));
  }
}

TEST_CASE_FIXTURE(checked_run, "expectations: they cover transactions and timers") {
  of.groups = {{.group = "billing", .within = 1s}};
  SUBCASE("a transaction") { sender().transactions = true; }
  SUBCASE("a timer") { sender().delay = 2'500ms; }
  acknowledged(100, 0, 0);
  CHECK_FALSE(keeps("consumes everything"));
  consumed(3'000, 0, 0);
  CHECK(keeps("consumes everything"));
  CHECK(keeps("consumes within") == !sender().transactions);
}

TEST_CASE_FIXTURE(checked_run, "retention: it does not hide that a group has skipped a message") {
  SUBCASE("pops") { member().pops = 10s; }
  SUBCASE("a timer") { sender().delay = 20ms; }
  acknowledged(100, 0, 0);
  skips(1'000, 100h);
  audit(2'000, kind::removed);
  CHECK(keeps("accounted for"));
  audit(1'000, kind::progress, "billing", 1);
  CHECK_FALSE(keeps("accounted for"));
}

TEST_CASE_FIXTURE(checked_run, "retention: a topic's own needs a record, hidden not too early") {
  does(0, deed::retain, {}, 0, "orders");
  of.steps.back().by = 10h;
  acknowledged(100, 0, 0);
  skips(1'000, 20h);
  CHECK_FALSE(keeps("accounted for"));
  audit(2'000, kind::kept);
  CHECK(keeps("accounted for"));
  audit(1'000, kind::first_offset, {}, 1);
  CHECK_FALSE(keeps("accounted for"));
}

TEST_CASE_FIXTURE(checked_run, "retention: a consumed message must be kept, too") {
  acknowledged(100, 0, 0);
  consumed(100, 0, 0);
  skips(1'000, 20h);
  CHECK_FALSE(keeps("kept for its retention"));
  stored(0, 0);
  CHECK(keeps("kept for its retention"));
}

TEST_CASE_FIXTURE(checked_run, "dead letters: without a failure they need pops that timed out") {
  skips(50, 1h);
  acknowledged(100, 0, 0);
  audit(9'000, kind::dead_letter, "billing");
  member().pops = 10s;
  CHECK_FALSE(keeps("accounted for"));
  does(200, deed::cut, {"broker-a", "billing-1"});
  CHECK(keeps("accounted for"));
  member().pops = {};
  CHECK_FALSE(keeps("accounted for"));
}

TEST_CASE("transactions: a commit is parked only if its first check was disturbed") {
  for (const auto at : {30'000, 40'000}) {
    checked_run told;
    told.sender().transactions = true;
    told.acknowledged(100, 0, 0);
    told.skips(at, 100h);
    told.audit(at + 1, kind::parked);
    CHECK(told.keeps("accounted for") == (at == 30'000));
  }
}

TEST_CASE_FIXTURE(checked_run, "locks: the exit of a proxy loses none") {
  of.proxies = true;
  member().in_order = true;
  of.clients.push_back({"billing-2", {}, member()});
  acknowledged(100, 0, 0);
  add(200, happening::begun, "billing-1", shop(0), place(0));
  restarts(300, "name-server");
  consumed(400, 0, 0, "billing-2");
  CHECK_FALSE(keeps("two owners"));
}

} // namespace cafmq::scenario::narrow_allowances_test
