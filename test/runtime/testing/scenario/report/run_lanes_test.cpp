#include <algorithm>
#include <doctest/doctest.h>
#include <numeric>

#include "runtime/testing/scenario/judge/run_summary.hpp"
#include "runtime/testing/scenario/report/run_lanes.hpp"
#include "runtime/testing/scenario/sample_run.hpp"

namespace run_lanes_test {

using namespace cafmq::scenario;
using namespace std::chrono_literals;
using life = run_lanes::life;

namespace {

const run_lanes::lane& lane_of(const run_lanes& run, const std::string& name) {
  const auto found = std::find_if(run.lanes.begin(), run.lanes.end(),
                                  [&](const auto& lane) { return lane.name == name; });
  REQUIRE(found != run.lanes.end());
  return *found;
}

std::int64_t sum(const std::vector<std::int64_t>& numbers) {
  return std::accumulate(numbers.begin(), numbers.end(), std::int64_t{0});
}

std::vector<std::pair<story_time, life>> lives_of(const run_lanes& run, const std::string& name) {
  std::vector<std::pair<story_time, life>> lives;
  for (const auto& [at, now] : lane_of(run, name).lives)
    lives.emplace_back(at, now);
  return lives;
}

} // namespace

TEST_CASE("run_lanes: they lead from nodes over senders to groups, each with its members") {
  const cafmq::test::sample_run sample;
  std::vector<std::string> names;
  for (const auto& lane : lanes_of(sample.story, sample.played.run).lanes)
    names.push_back(lane.name);
  CHECK(names
        == std::vector<std::string>{"name-server", "broker-a", "broker-b", "shop", "billing",
                                    "billing-1", "billing-2", "audit", "audit-1"});
}

TEST_CASE("run_lanes: a process is dead, frozen or not there yet exactly as long as it was") {
  const cafmq::test::sample_run sample;
  auto run = sample.played.run;
  run.events.push_back({9s, happening::started, "audit-1"});
  const auto lanes = lanes_of(sample.story, run);
  CHECK(lives_of(lanes, "broker-a")
        == std::vector<std::pair<story_time, life>>{
          {0s, life::running}, {1s, life::dead}, {2s, life::starting}, {2041ms, life::running}});
  CHECK(lives_of(lanes, "billing-2")
        == std::vector<std::pair<story_time, life>>{
          {0s, life::running}, {4s, life::frozen}, {5500ms, life::running}});
  CHECK(lives_of(lanes, "audit-1")
        == std::vector<std::pair<story_time, life>>{{0s, life::absent}, {9s, life::running}});
  CHECK(lives_of(lanes, "broker-b")
        == std::vector<std::pair<story_time, life>>{{0s, life::running}});
}

TEST_CASE("run_lanes: no message is lost between the slices, however few there are") {
  const cafmq::test::sample_run sample;
  for (const std::int64_t numbers_max : {1, 1'000, 1'000'000}) {
    const auto run = lanes_of(sample.story, sample.played.run, numbers_max);
    CHECK(sum(lane_of(run, "shop").sent) == 1'900);
    CHECK(sum(lane_of(run, "shop").acknowledged) == run.sum.acknowledged);
    CHECK(sum(lane_of(run, "broker-a").acknowledged) + sum(lane_of(run, "broker-b").acknowledged)
          == run.sum.acknowledged);
    CHECK(sum(lane_of(run, "audit-1").consumed) == run.sum.acknowledged);
    CHECK(run.sum.acknowledged + run.sum.in_doubt == 1'900);
    CHECK(run.time[0].count + run.time[1].count <= 2'000);
  }
}

TEST_CASE("run_lanes: a message waits from its acknowledgement until a member has consumed it") {
  story of;
  of.clients = {{"shop", {}, sender_role{"orders"}},
                {"billing-1", {}, member_role{"billing", "orders"}}};
  chronicle run;
  run.ended = 10s;
  run.events = {{1s, happening::acknowledged, "shop", "shop 1"},
                {2s, happening::acknowledged, "shop", "shop 2"},
                {3s, happening::consumed, "billing-1", "shop 1"},
                {4s, happening::consumed, "billing-1", "shop 1"}, // a repeat
                {5s, happening::consumed, "billing-1", "shop 3"}, // before its sender knows
                {6s, happening::acknowledged, "shop", "shop 3"},
                {7s, happening::consumed, "billing-1", "shop 2"}};
  const auto lanes = lanes_of(of, run);
  const auto& lag = lane_of(lanes, "billing").lag;
  const auto at = [&](story_time time) {
    return lag[static_cast<std::size_t>(time / lanes.time[0].width)];
  };
  CHECK(at(500ms) == 0);
  CHECK(at(1500ms) == 1);
  CHECK(at(2500ms) == 2);
  CHECK(at(4500ms) == 1);
  CHECK(at(6500ms) == 1);
  CHECK(at(7500ms) == 0);
  CHECK(lanes.sum.lag_max == 2);
}

TEST_CASE("run_lanes: a fault of a link or disk lasts until it is healed, or the story ends") {
  story of;
  of.brokers = {{"broker-a"}};
  of.steps = {{.at = 1s, .what = deed::cut, .who = {"shop", "broker-a"}, .one_way = true},
              {.at = 2s, .what = deed::fill_disk, .who = {"broker-a"}},
              {.at = 3s, .what = deed::heal, .who = {"broker-a", "shop"}},
              {.at = 4s, .what = deed::lose, .amount = 10},
              {.at = 5s, .what = deed::cut, .who = {"shop", "broker-a"}}};
  chronicle run;
  run.ended = 10s;
  for (int i = 0; i < 4; ++i) // the last step was never done
    run.events.push_back({std::chrono::seconds{i + 1}, happening::step_done, "", "", {}, "", i});
  const auto faults = lanes_of(of, run).faults;
  REQUIRE(faults.size() == 3);
  CHECK(faults[0].of == "shop → broker-a");
  CHECK(faults[0].what == "cut one way");
  CHECK(faults[0].end == 3s);
  CHECK(faults[1].of == "disk of broker-a");
  CHECK(faults[1].end == 10s);
  CHECK(faults[2].of == "all links");
  CHECK(faults[2].what == "loses 10 %");
}

TEST_CASE("summary: a pause ends with a receipt, not with a refusal") {
  story of;
  of.clients = {{"shop", {}, sender_role{"orders"}}};
  chronicle run;
  run.ended = 10s;
  run.events = {
    {1s, happening::sent, "shop", "shop 1"}, {1100ms, happening::refused, "shop", "shop 1"},
    {2s, happening::sent, "shop", "shop 2"}, {2500ms, happening::acknowledged, "shop", "shop 2"},
    {9s, happening::sent, "shop", "shop 3"}, {9100ms, happening::acknowledged, "shop", "shop 3"}};
  CHECK(summary_of(of, run, {}).longest_pause == 1500ms);
}

} // namespace run_lanes_test
