#include <doctest/doctest.h>

#include "runtime/testing/scenario/report/run_moments.hpp"

using namespace cafmq::scenario;
using namespace std::chrono_literals;

TEST_CASE("run_moments: what is alike and follows at once is one moment") {
  chronicle run;
  run.ended = 10s;
  for (int i = 0; i < 30; ++i)
    run.events.push_back({1s + i * 1ms, happening::refused, "shop", "shop 1", {}, "no broker"});
  run.events.push_back({5s, happening::refused, "shop", "shop 2", {}, "no broker"});
  const auto moments = moments_of({}, run).moments;
  REQUIRE(moments.size() == 2);
  CHECK(moments[0].words == "30 messages of shop were refused: no broker");
  CHECK(moments[0].at == 1s);
  CHECK(moments[1].words == "message shop 2 was refused: no broker");
}

TEST_CASE("run_moments: messages that go well and what starts at first are none") {
  chronicle run;
  run.ended = 10s;
  run.events = {{0s, happening::started, "broker-a"},
                {1s, happening::sent, "shop", "shop 1"},
                {1s, happening::acknowledged, "shop", "shop 1"},
                {1s, happening::begun, "billing-1", "shop 1"},
                {1s, happening::consumed, "billing-1", "shop 1"}};
  CHECK(moments_of({}, run).moments.empty());
}

TEST_CASE("run_moments: a step harms or repairs") {
  story of;
  of.steps = {{.at = 1s, .what = deed::cut, .who = {"shop", "broker-a"}},
              {.at = 2s, .what = deed::heal}};
  chronicle run;
  run.ended = 10s;
  run.events = {{1s, happening::step_done, "", "", {}, "a link is cut", 0},
                {2s, happening::step_done, "", "", {}, "every link is healed", 1}};
  const auto moments = moments_of(of, run).moments;
  REQUIRE(moments.size() == 2);
  CHECK(moments[0].is == run_moment::kind::harm);
  CHECK(moments[0].label == "shop ↔ broker-a cut");
  CHECK(moments[1].is == run_moment::kind::repair);
  CHECK(moments[1].words == "every link is healed");
}

TEST_CASE("run_moments: trouble that goes on is one moment, as long as it takes") {
  chronicle run;
  run.ended = 10s;
  for (int i = 0; i < 300; ++i)
    run.events.push_back({1s + i * 10ms, happening::refused, "shop", "shop 1", {}, "no room"});
  const auto moments = moments_of({}, run).moments;
  REQUIRE(moments.size() == 1);
  CHECK(moments[0].words == "300 messages of shop were refused within 2.99 s: no room");
  CHECK(moments[0].until == 3990ms);
}

TEST_CASE("run_moments: what a step does to many processes is one moment") {
  chronicle run;
  run.ended = 10s;
  for (int i = 1; i <= 100; ++i)
    run.events.push_back({1s, happening::killed, "billing-" + std::to_string(i), "", {}, "", 3});
  for (int i = 1; i <= 2; ++i)
    run.events.push_back({2s, happening::killed, "audit-" + std::to_string(i), "", {}, "", 4});
  const auto moments = moments_of({}, run).moments;
  REQUIRE(moments.size() == 3);
  CHECK(moments[0].words == "billing-1, billing-2, billing-3 and 97 more were killed");
  CHECK(moments[0].label == "100 killed");
  CHECK(moments[1].words == "audit-1 was killed");
}

TEST_CASE("run_moments: of too many log lines those near a fault stay") {
  chronicle run;
  run.ended = 10s;
  for (int i = 0; i < 1'000; ++i) {
    if (i == 500) run.events.push_back({5s, happening::killed, "broker-a"});
    run.events.push_back({i * 10ms, happening::said, "broker-b", "", {}, std::to_string(i)});
  }
  const auto [moments, left_out] = moments_of({}, run, 10);
  CHECK(left_out == 990);
  REQUIRE(moments.size() == 11);
  CHECK(moments.front().at >= 4900ms);
  CHECK(moments.back().at <= 5100ms);
}

TEST_CASE("run_moments: long texts end between two characters") {
  chronicle run;
  std::string text;
  for (int i = 0; i < 1'000; ++i)
    text += "é";
  run.events = {{1s, happening::said, "a", "", {}, text},
                {1s, happening::said, "ab", "", {}, text}};
  for (const auto& moment : moments_of({}, run).moments) {
    CHECK(moment.words.size() < 410);
    CHECK(moment.words.ends_with("é ..."));
  }
}
