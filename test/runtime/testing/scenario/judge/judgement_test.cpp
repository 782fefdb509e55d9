#include <algorithm>
#include <doctest/doctest.h>

#include "runtime/testing/scenario/judge/judgement.hpp"
#include "runtime/testing/scenario/judge/run_summary.hpp"
#include "runtime/testing/scenario/judge/told_run.hpp"

namespace cafmq::scenario::judgement_test::judgement_test {
namespace {

TEST_CASE("judge: an empty run, and one in which all goes well, keep everything") {
  told_run told;
  CHECK(std::ranges::all_of(judge(told.of, told.run), &verdict::is_kept));
  for (int i = 0; i < 100; ++i)
    told.goes_well(i, i);
  CHECK(std::ranges::all_of(judge(told.of, told.run), &verdict::is_kept));
}

TEST_CASE("judge: promises come first, then what is expected of groups, then of senders") {
  told_run told;
  told.of.senders = {{"shop", 0}};
  told.of.groups = {{"billing"}};
  const auto verdicts = judge(told.of, told.run);
  REQUIRE(verdicts.size() > 3);
  CHECK(verdicts.front().promise == "everything is quiet after healing");
  CHECK(verdicts[verdicts.size() - 2].promise == "billing consumes everything");
  CHECK(verdicts.back().promise == "shop has at most 0 failed sends");
}

TEST_CASE("judge: what is not quiet in the end is said") {
  told_run told;
  told.run.end.is_quiet = false;
  told.run.end.problem = "billing has a lag of 3";
  told.run.healed = told.run.ended + std::chrono::minutes{10};
  const auto quiet = judge(told.of, told.run).front();
  CHECK_FALSE(quiet.is_kept);
  CHECK(quiet.detail == "billing has a lag of 3; waited for 600 s");
}

TEST_CASE("summary: it counts each kind of harm once") {
  told_run told;
  told.acknowledged(1, 0, 1);
  told.acknowledged(2, 1, 0);
  told.stored(1, 0);
  told.stored(0, 1);
  told.consumed(3, 1, 0);
  for (int i = 0; i < 3; ++i)
    told.consumed(4, 0, 1);
  told.add(10, happening::sent, "shop", told.shop(2));
  told.add(11, happening::refused, "shop", told.shop(2));
  told.acknowledged(50, 3, 2);
  const auto sum = summary_of(told.of, told.run, judge(told.of, told.run));
  CHECK(sum.lost == 1);
  CHECK(sum.repeated == 2);
  CHECK(sum.reordered == 1);
  CHECK(sum.failed_sends == 1);
  CHECK(sum.pauses.at("shop") == std::chrono::milliseconds{40});
}

TEST_CASE("judge: names that the story does not have break nothing") {
  told_run told;
  told.add(1, happening::sent, "nobody", "nobody 1");
  told.add(2, happening::acknowledged, "nobody", "nobody 1", told_run::place(0));
  told.add(3, happening::begun, "stranger", "nobody 1", told_run::place(0));
  told.add(4, happening::killed, "broker-z");
  told.add(5, happening::step_done, {}).step = 17;
  told.of.groups = {{"unheard"}};
  told.of.senders = {{"unheard", 0, std::chrono::seconds{1}}};
  CHECK(std::ranges::all_of(judge(told.of, told.run), &verdict::is_kept));
}

} // namespace
} // namespace cafmq::scenario::judgement_test::judgement_test
