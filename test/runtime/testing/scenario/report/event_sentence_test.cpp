#include <doctest/doctest.h>

#include "runtime/testing/scenario/report/event_sentence.hpp"

using namespace cafmq::scenario;
using namespace std::chrono_literals;

TEST_CASE("event_sentence: it says who, what and why") {
  CHECK(sentence({1s, happening::killed, "broker-a"}) == "broker-a was killed");
  CHECK(sentence({1s, happening::refused, "shop", "shop 17", {}, "the disk is full"})
        == "message shop 17 was refused: the disk is full");
  const message_place place{"orders", "broker-a", 2, 40};
  CHECK(sentence({1s, happening::acknowledged, "shop", "shop 17", place})
        == "message shop 17 was acknowledged in queue 2 of orders on broker-a at offset 40");
  CHECK(sentence({1s, happening::took_queue, "billing-1", "", place})
        == "billing-1 took queue 2 of orders on broker-a");
  CHECK(sentence({1s, happening::step_done, "", "", {}, "all links were healed"})
        == "all links were healed");
}

TEST_CASE("event_sentence: times are exact and short") {
  CHECK(seconds_text(0s) == "0 s");
  CHECK(seconds_text(1500ms) == "1.5 s");
  CHECK(seconds_text(417us) == "0.000417 s");
  CHECK(seconds_text(120s) == "120 s");
  CHECK(seconds_text(-250ms) == "-0.25 s");
  CHECK(moment_text(432'094us) == "0.432 s");
  CHECK(length_text(3s) == "3 s");
  CHECK(length_text(3'000'001us) == "3.001 s"); // beyond a limit of 3 s
}
