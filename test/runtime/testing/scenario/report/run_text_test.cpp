#include <doctest/doctest.h>
#include <nlohmann/json.hpp>
#include <numeric>

#include "runtime/testing/scenario/report/report_page.hpp"
#include "runtime/testing/scenario/report/result_text.hpp"
#include "runtime/testing/scenario/report/run_lanes.hpp"
#include "runtime/testing/scenario/sample_run.hpp"
#include "runtime/testing/scenario/story_file.hpp"

namespace cafmq::scenario::run_text_test::run_text_test {
namespace {

const run_origin virtual_run{"crash.json", "cafmq scenario run crash.json --seed 7", false, 7};

bool has(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

TEST_CASE("timeline: faults and the messages between them, on one screen or two") {
  const test::sample_run sample;
  const auto text = timeline(sample.story, sample.played, virtual_run);
  CHECK(has(text, "✗     1.000 s  broker-a was killed\n"));
  CHECK(has(text, "✓     2.000 s  broker-a started\n"));
  CHECK(has(text, " in doubt"));
  CHECK(std::count(text.begin(), text.end(), '\n') < 80);
  CHECK(text.ends_with("to repeat it: cafmq scenario run crash.json --seed 7\n"));
}

TEST_CASE("timeline: a broken promise says what was seen") {
  test::sample_run sample;
  sample.played.verdicts = {{"queues have no gaps"}, {"no message is lost", false, "shop 7 is"}};
  const auto text = timeline(sample.story, sample.played, virtual_run);
  CHECK(has(text, "✓ queues have no gaps\n✗ no message is lost\n    shop 7 is\n"));
  CHECK(has(text, "1 of 2 checks failed"));
}

TEST_CASE("timeline: what many processes do at once is one line") {
  test::sample_run sample;
  for (int i = 0; i < 50; ++i)
    sample.played.run.events.push_back(
      {std::chrono::seconds{10}, happening::killed, "member-" + std::to_string(i)});
  const auto text = timeline(sample.story, sample.played, virtual_run);
  CHECK(has(text, "member-0, member-1, member-2 and 47 more were killed\n"));
}

TEST_CASE("timeline: queues are counted, and die with their members") {
  test::sample_run sample;
  auto& events = sample.played.run.events;
  const auto tell = [&](int second, happening what, const char* who, int queue = 0) {
    events.push_back(
      {std::chrono::seconds{second}, what, who, "", {"orders", "broker-a", queue}, ""});
  };
  for (int i = 0; i < 4; ++i)
    tell(20, happening::took_queue, i < 3 ? "billing-1" : "billing-2", i);
  tell(21, happening::killed, "billing-1");
  for (int i = 0; i < 3; ++i)
    tell(22, happening::took_queue, "billing-2", i);
  const auto text = timeline(sample.story, sample.played, virtual_run);
  CHECK(has(text, "20.000 s  queues of billing: billing-1 3, billing-2 1\n"));
  CHECK(has(text, "22.000 s  queues of billing: billing-2 4\n"));
}

TEST_CASE("timeline: endless trouble is told once, and of too many faults only the first") {
  test::sample_run sample;
  auto& events = sample.played.run.events;
  for (int i = 0; i < 500; ++i) {
    const auto at = std::chrono::milliseconds{20'000 + 100 * i};
    events.push_back({at, happening::refused, "shop", "shop 1", {}, "the disk is full"});
    if (i >= 400) events.push_back({at, happening::killed, "broker-b", "", {}, "", i});
  }
  const auto text = timeline(sample.story, sample.played, virtual_run);
  CHECK(has(text, "20.000 s  messages of shop are refused: the disk is full\n"));
  CHECK_FALSE(has(text, "20.100 s"));
  CHECK(has(text, "broker-a was killed"));
  CHECK(has(text, "are omitted"));
  CHECK(std::count(text.begin(), text.end(), '\n') < 150);
}

TEST_CASE("results: each form shows a permitted loss, the new master, and a step without effect") {
  const auto read = read_story(R"({
    "brokers": {"a": {"brokerRole": "ASYNC_MASTER"}, "b": {"slaveOf": "a"}},
    "controllers": 3, "topics": {"orders": {}},
    "clients": {"shop": {"sends": "orders", "every": "100ms"}}, "lasts": "8s",
    "steps": [{"at": "1050ms", "cut": ["a", "b"]}, {"at": "1550ms", "kill": "a"},
              {"at": "7s", "kill": ["controller-1", "controller-2", "controller-3"]},
              {"at": "7s", "promote": "b"}]})",
                               "file");
  REQUIRE(to_lines(read.faults) == "");
  const auto& of = read.what;
  const auto played = play(of, *make_virtual_backend(1)).value();
  CHECK(played.kept_all());
  CHECK(timeline(of, played, virtual_run).starts_with("5 lost, 0 reordered, "));
  CHECK(has(timeline(of, played, virtual_run), "; not measured: repeats\n")); // nobody consumes
  for (const auto form : {timeline, report_page, junit_suite}) {
    const auto text = form(of, played, virtual_run);
    CHECK(has(text, "5 acknowledged messages lost"));
    CHECK(has(text, "brokerRole=SYNC_MASTER"));
    CHECK(has(text, "(line 7) did not take effect"));
    CHECK_FALSE(has(text, "✓ nothing acknowledged"));
  }
  const auto json = nlohmann::json::parse(run_json(of, played, virtual_run));
  CHECK(json["summary"]["lost"] == 5);
  CHECK(json["summary"]["pausesMs"]["shop"] > 0);
  CHECK(json["failedSteps"].size() == 1);
  const auto drawn = lanes_of(of, played.run);
  CHECK(std::ranges::count(drawn.lanes, run_lanes::kind::controller, &run_lanes::lane::is) == 3);
  CHECK(drawn.elections.at(0).begin == std::chrono::milliseconds{1550});
  CHECK(drawn.lanes.at(5).master.at(0).first == drawn.elections.at(0).end);
  CHECK_FALSE(drawn.lanes.at(5).acknowledged.empty());
  const auto& by_old_master = drawn.lanes.at(4).acknowledged;
  CHECK(std::reduce(by_old_master.begin(), by_old_master.end()) == 16);
}

TEST_CASE("results: steps with one title are one line, and a program has a row and its output") {
  story of;
  played_story played;
  played.run.events = {{{}, happening::started, "app"}};
  for (int i = 0; i < 3; ++i) {
    of.steps.push_back(
      {.what = deed::cut, .who = {"a", std::to_string(i)}, .title = "mq2 is isolated"});
    played.run.events.push_back({story_time{i}, happening::step_done, "a", {}, {}, "a cut", i});
  }
  played.run.outputs = {{"app", "<b>ä\x1B\xFF"}};
  CHECK(has(run_json(of, played, {}), R"("faults":[{"atMs":0,"what":"mq2 is isolated"}])"));
  CHECK(lanes_of(of, played.run).faults.size() == 1);
  CHECK(lanes_of(of, played.run).lanes.back().name == "app");
  for (const auto form : {report_page, junit_suite})
    CHECK(has(form(of, played, {}), "&lt;b&gt;ä\uFFFD\uFFFD<"));
}

TEST_CASE("run_json: one object on one line") {
  const test::sample_run sample;
  const auto text = run_json(sample.story, sample.played, virtual_run);
  CHECK_FALSE(has(text, "\n"));
  CHECK(has(text, R"("seed":"7")"));
  CHECK(has(text, R"("kept":true)"));
  CHECK(has(text, R"({"atMs":1000,"what":"broker-a was killed"})"));
  CHECK(has(text,
            R"({"promise":"nothing acknowledged is lost","kept":true,"detail":"1,860 messages"})"));
}

} // namespace
} // namespace cafmq::scenario::run_text_test::run_text_test
