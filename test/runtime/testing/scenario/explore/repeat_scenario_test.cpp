#include <doctest/doctest.h>
#include <set>

#include "runtime/testing/scenario/explore/long_scenario.hpp"
#include "runtime/testing/scenario/explore/repeat_scenario.hpp"
#include "runtime/testing/scenario/outbox.hpp"
#include "runtime/testing/scenario/story_check.hpp"

namespace repeat_scenario_test {

using namespace cafmq::scenario;

TEST_CASE("repeat scenarios are valid, and draw each kind of outbox and each change") {
  std::set<deed> steps;
  std::set<std::string> outboxes;
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    const auto made = invent_repeats(seed);
    CHECK(check(made).empty());
    for (const auto& one : made.steps)
      steps.insert(one.what);
    for (const auto& one : made.clients)
      if (repeats_keys(made, one)) outboxes.insert(uses_remoting(one) ? "ROCKETMQ" : one.sdk);
  }
  CHECK(outboxes == std::set<std::string>{"", "ROCKETMQ", "grpc", "remoting"});
  for (const auto one : {deed::lose_response, deed::drain, deed::change_topic, deed::recall,
                         deed::promote, deed::promote_site, deed::skip})
    CHECK(steps.contains(one));
}

TEST_CASE("only three seeds of 19 get a topic that deduplicates") {
  int changed = 0;
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    const auto before = invent_long(seed, checking::strict);
    if (with_deduplication(before, seed) == before) continue;
    ++changed;
    CHECK(seed % 19 < 3);
  }
  CHECK(changed > 0);
}

} // namespace repeat_scenario_test
