#include <doctest/doctest.h>

#include "runtime/testing/scenario/story.hpp"

using namespace cafmq::scenario;

TEST_CASE(
  "story: what a step starts before any other ends or freezes it is not there from the beginning") {
  story of;
  of.steps = {{.what = deed::cut, .who = {"late", "early"}},
              {.what = deed::start, .who = {"late"}},
              {.what = deed::kill, .who = {"late", "early"}},
              {.what = deed::start, .who = {"early"}}};
  CHECK_FALSE(is_there_at_first(of, "late"));
  CHECK(is_there_at_first(of, "early"));
  CHECK(is_there_at_first(of, "untouched"));
}

TEST_CASE("story: steps are the same wherever they stand in a file") {
  const step one{.what = deed::kill, .who = {"a"}, .line = 1};
  CHECK(one == step{.what = deed::kill, .who = {"a"}, .line = 2});
  CHECK_FALSE(one == step{.what = deed::stop, .who = {"a"}, .line = 1});
}

TEST_CASE(
  "story: slaves have their master's broker name, and its settings where they say nothing") {
  story of;
  of.brokers = {{"a-copy", {"slaveTimeout=9"}, "a"},
                {"a", {"flushDiskType=SYNC_FLUSH", "slaveTimeout=7"}},
                {"b"}};
  of.controllers = 2;
  CHECK(broker_names(of) == std::vector<std::string>{"a", "b"});
  CHECK(broker_name_of(of, "a-copy") == "a");
  CHECK(broker_name_of(of, "controller-1").empty());
  const auto members = members_of(of, "a");
  REQUIRE(members.size() == 2);
  CHECK(members[0]->name == "a"); // the master first
  CHECK(settings_of(of, *members[0]) == of.brokers[1].settings);
  CHECK(settings_of(of, *members[1])
        == std::vector<std::string>{"slaveTimeout=9", "flushDiskType=SYNC_FLUSH"});
  CHECK(controllers_of(of) == std::vector<std::string>{"controller-1", "controller-2"});
}
