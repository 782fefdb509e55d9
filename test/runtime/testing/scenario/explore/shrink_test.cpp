#include <algorithm>
#include <doctest/doctest.h>

#include "runtime/testing/scenario/explore/explore.hpp"

namespace shrink_test {

using namespace cafmq::scenario;
using namespace std::chrono_literals;

namespace {

bool has(const story& of, deed what, const std::string& who) {
  return std::any_of(of.steps.begin(), of.steps.end(), [&](const step& one) {
    return one.what == what && std::find(one.who.begin(), one.who.end(), who) != one.who.end();
  });
}

std::int64_t messages_of(const story& of) {
  std::int64_t result = 0;
  for (const auto& client : of.clients)
    if (const auto* sender = std::get_if<sender_role>(&client.does)) result += sender->messages;
  return result;
}

/// The first invented story that fails, made small; counts the tries.
struct shrunk {
  story what;
  int tries = 0;

  explicit shrunk(const std::function<bool(const story&)>& fails, int tries_max = 500) {
    std::uint64_t seed = 0;
    while (!fails(invent(seed)))
      ++seed;
    what = shrink(
      invent(seed),
      [&](const story& smaller) {
        ++tries;
        return fails(smaller);
      },
      tries_max);
  }
};

} // namespace

TEST_CASE("a failing story: shrinks to the one step that it needs") {
  const shrunk small{[](const story& of) { return has(of, deed::kill, "broker-a"); }};
  REQUIRE(small.what.steps.size() == 1);
  CHECK(small.what.steps[0].what == deed::kill);
  CHECK(small.what.steps[0].at == 0s);
  CHECK_FALSE(small.what.steps[0].point);
  CHECK(small.what.brokers.size() == 1);
  CHECK(small.what.name_servers.size() == 1);
  CHECK(small.what.clients.empty());
  CHECK(small.what.topics.empty());
  CHECK(small.what.brokers[0].settings.empty());
  CHECK(small.what.lasts == 1s);
  CHECK(small.tries < 100);
}

TEST_CASE("a failing story: keeps the number of messages that it needs, and the order of steps") {
  const shrunk small{[](const story& of) {
    return messages_of(of) >= 37 && has(of, deed::power_cut, "broker-a")
           && has(of, deed::start, "broker-a");
  }};
  CHECK(messages_of(small.what) == 37);
  CHECK(small.what.clients.size() == 1);
  CHECK(small.what.topics.size() == 1);
  CHECK(small.what.topics[0].queues == 1);
  CHECK(small.what.steps.size() == 2);
  CHECK(small.what.steps[0].at <= small.what.steps[1].at);
}

TEST_CASE("a failing story: a setting that matters stays, all others go") {
  const auto is_async = [](const broker_role& broker) {
    return std::find(broker.settings.begin(), broker.settings.end(), "flushDiskType=ASYNC_FLUSH")
           != broker.settings.end();
  };
  const shrunk small{
    [&](const story& of) { return std::any_of(of.brokers.begin(), of.brokers.end(), is_async); }};
  REQUIRE(small.what.brokers.size() == 1);
  CHECK(small.what.brokers[0].settings == std::vector<std::string>{"flushDiskType=ASYNC_FLUSH"});
}

TEST_CASE("a failing story: nothing speaks of a process that is gone") {
  for (std::uint64_t seed = 0; seed < 50; ++seed) {
    CAPTURE(seed);
    std::uint64_t tries = 0;
    const auto checked = [&](const story& of) {
      for (const auto& one : of.steps)
        for (const auto& who : one.who) {
          const auto is_it = [&](const auto& role) { return role.name == who; };
          CHECK((std::any_of(of.brokers.begin(), of.brokers.end(), is_it)
                 || std::any_of(of.clients.begin(), of.clients.end(), is_it)
                 || std::count(of.name_servers.begin(), of.name_servers.end(), who) > 0));
        }
      return ++tries % 3 != 0; // a failure without rhyme or reason
    };
    shrink(invent(seed), checked, 200);
  }
}

TEST_CASE("a failing story: is tried as often as allowed, and shrinks the same each time") {
  const auto fails = [](const story& of) { return messages_of(of) > 10; };
  CHECK(shrunk{fails, 7}.tries == 7);
  CHECK(shrunk{fails}.what == shrunk{fails}.what);
}

TEST_CASE("a story that never fails again: stays as it was") {
  CHECK(shrink(invent(3), [](const story&) { return false; }) == invent(3));
}

} // namespace shrink_test
