#include <doctest/doctest.h>

#include "runtime/testing/scenario/judge/expectations.hpp"
#include "runtime/testing/scenario/judge/told_run.hpp"

namespace cafmq::scenario::expectations_test::expectations_test {
namespace {

using namespace std::chrono_literals;

verdict only(std::vector<verdict> verdicts) {
  REQUIRE(verdicts.size() == 1);
  return verdicts.front();
}
/// Without `everything`, so that a test asks for one thing.
group_expectation billing() {
  group_expectation result;
  result.group = "billing";
  result.everything = false;
  return result;
}
verdict ask(const told_run& told, const group_expectation& expected) {
  return only(judge_group({told.of, told.run}, expected));
}
verdict ask(const told_run& told, const sender_expectation& expected) {
  return only(judge_sender({told.of, told.run}, expected));
}

told_run ten_messages() {
  told_run told;
  for (std::int64_t i = 0; i < 10; ++i)
    told.goes_well(static_cast<int>(i) * 1'000, i);
  return told;
}

TEST_CASE("expectations: nothing is judged that is not expected") {
  const auto told = ten_messages();
  const evidence seen{told.of, told.run};
  CHECK(judge_group(seen, billing()).empty());
  CHECK(judge_sender(seen, {"shop"}).empty());
}

TEST_CASE("everything: no fault excuses a message that a group did not get") {
  auto told = ten_messages();
  auto expected = billing();
  expected.everything = true;
  CHECK(ask(told, expected).detail == "10 messages");
  told.acknowledged(9'500, 10, 10);
  told.does(9'600, deed::wipe_disk, {"broker-a"});
  const auto result = ask(told, expected);
  CHECK(result.promise == "billing consumes everything");
  CHECK(result.detail == "billing never consumed message shop 10, acknowledged at 9.5 s");
  CHECK(result.at == 9'500ms);
}

TEST_CASE("in order: repeats are left out") {
  auto told = ten_messages();
  auto expected = billing();
  expected.in_order = true;
  told.consumed(9'500, 3, 3);
  CHECK(ask(told, expected).is_kept);
  for (int i = 10; i < 13; ++i)
    told.acknowledged(9'600, i, i);
  told.consumed(9'700, 11, 11);
  told.consumed(9'800, 10, 10);
  told.consumed(9'900, 12, 12);
  CHECK(ask(told, expected).detail
        == "billing-1 started on message shop 10 at offset 10 in queue 0 of orders on broker-a at "
           "9.8 s, "
           "after offset 11");
}

TEST_CASE("in order: where a log has lost its end, order begins again") {
  auto told = ten_messages();
  auto expected = billing();
  expected.in_order = true;
  for (int i = 10; i < 13; ++i) {
    told.acknowledged(9'600 + i, i, i - 5);
    told.consumed(9'600 + i, i, i - 5);
  }
  CHECK(ask(told, expected).is_kept);
}

TEST_CASE("repeats: a message that failed comes again without being one") {
  auto told = ten_messages();
  auto expected = billing();
  expected.repeats_max = 0;
  told.add(9'500, happening::failed, "billing-1", told_run::shop(9), told_run::place(9));
  told.consumed(9'600, 9, 9);
  CHECK(ask(told, expected).detail == "0 repeats");
  told.consumed(9'600, 3, 3);
  told.consumed(9'600, 4, 4);
  CHECK(ask(told, expected).promise == "billing gets at most 0 messages again");
  CHECK(ask(told, expected).detail
        == "2 repeats: message shop 3 was delivered to billing 2 times; 1 more");
  expected.repeats_max = 2;
  CHECK(ask(told, expected).is_kept);
}

TEST_CASE("within: counts from the acknowledgement, and tells the slowest") {
  auto told = ten_messages();
  auto expected = billing();
  expected.within = 2s;
  told.acknowledged(10'000, 10, 10);
  told.consumed(12'000, 10, 10);
  CHECK(ask(told, expected).is_kept);
  CHECK(ask(told, expected).detail == "the slowest took 2 s");
  expected.within = 1500ms;
  CHECK(ask(told, expected).promise == "billing consumes within 1.5 s");
  CHECK(
    ask(told, expected).detail
    == "billing consumed message shop 10, acknowledged at 10 s, 2 s later; the slowest took 2 s");
}

TEST_CASE("lag: counts what is open when the story ends") {
  auto told = ten_messages();
  auto expected = billing();
  expected.lag_max = 1;
  told.acknowledged(9'000, 10, 10);
  told.acknowledged(9'500, 11, 11);
  told.consumed(10'000, 10, 10);
  told.consumed(10'001, 11, 11);
  CHECK(ask(told, expected).detail == "lag 1");
  expected.lag_max = 0;
  CHECK(ask(told, expected).detail
        == "lag 1: billing has not consumed message shop 11, acknowledged at 9.5 s");
}

TEST_CASE("failed sends: a batch fails as a whole") {
  auto told = ten_messages();
  told.sender().batch = 3;
  for (int i = 10; i < 16; ++i) {
    told.add(9'500, happening::sent, "shop", told_run::shop(i));
    told.add(9'600, i < 13 ? happening::refused : happening::in_doubt, "shop", told_run::shop(i));
  }
  CHECK(ask(told, sender_expectation{"shop", 2}).detail == "2 failed");
  CHECK(ask(told, sender_expectation{"shop", 1}).detail
        == "2 failed: message shop 10 was refused at 9.6 s; 5 more");
}

TEST_CASE("pauses: only time in which the sender waits for an answer") {
  told_run told;
  told.acknowledged(0, 0, 0); // and nothing to do for 5 s
  told.add(5'000, happening::sent, "shop", told_run::shop(1));
  told.add(5'200, happening::refused, "shop", told_run::shop(1));
  told.acknowledged(6'500, 2, 2);
  const sender_expectation expected{"shop", {}, 1s};
  const auto result = ask(told, expected);
  CHECK_FALSE(result.is_kept);
  CHECK(result.promise == "shop waits at most 1 s for an acknowledgement");
  CHECK(result.detail == "the longest pause took 1.5 s, from 5 s on");
  CHECK(result.at == 5s);
  CHECK(ask(told, {"shop", {}, 1500ms}).is_kept);
}

TEST_CASE("pauses: a sender that is dead waits for nothing, one without any answer to the end") {
  told_run dead;
  dead.add(0, happening::sent, "shop", told_run::shop(0));
  dead.befalls(500, deed::kill, happening::killed, "shop");
  dead.add(9'000, happening::started, "shop");
  dead.acknowledged(9'500, 1, 1);
  CHECK(ask(dead, {"shop", {}, 1s}).detail == "the longest pause took 0.5 s, from 0 s on");

  told_run silent;
  silent.add(1'000, happening::sent, "shop", told_run::shop(0));
  CHECK(ask(silent, {"shop", {}, 1s}).detail == "the longest pause took 9 s, from 1 s on");
}

} // namespace
} // namespace cafmq::scenario::expectations_test::expectations_test
