#include <algorithm>
#include <doctest/doctest.h>
#include <set>
#include <string>

#include "runtime/testing/scenario/explore/explore.hpp"
#include "runtime/testing/scenario/story_check.hpp"
#include "runtime/testing/scenario/story_file.hpp"

namespace explore_test {

using namespace cafmq::scenario;

namespace {

std::set<std::string> expected_processes(const story& of) {
  std::set<std::string> result{of.name_servers.begin(), of.name_servers.end()};
  for (const auto& broker : of.brokers)
    result.insert(broker.name);
  for (const auto& controller : controllers_of(of))
    result.insert(controller);
  for (const auto& client : of.clients)
    result.insert(client.name);
  return result;
}

const std::string& topic_of(const client_role& client) {
  return std::visit(
    [](const auto& role) -> auto& { return role.topic; }, client.does);
}

} // namespace

TEST_CASE("an invented story: one seed is one story") {
  for (std::uint64_t seed = 0; seed < 50; ++seed)
    CHECK(invent(seed) == invent(seed));
  CHECK_FALSE(invent(1) == invent(2));
}

TEST_CASE("an invented story: is short and has everything that it speaks of") {
  for (std::uint64_t seed = 0; seed < 2'000; ++seed) {
    CAPTURE(seed);
    const auto invented = invent(seed);
    const auto processes = expected_processes(invented);
    CHECK(processes.size()
          == invented.name_servers.size() + invented.brokers.size() + invented.clients.size()
               + static_cast<std::size_t>(invented.controllers));
    CHECK(!invented.brokers.empty());
    CHECK(invented.lasts <= std::chrono::minutes{2});
    std::int64_t messages = 0;
    for (const auto& client : invented.clients) {
      const auto is_it = [&](const auto& topic) { return topic.name == topic_of(client); };
      CHECK(std::any_of(invented.topics.begin(), invented.topics.end(), is_it));
      if (const auto* sender = std::get_if<sender_role>(&client.does)) messages += sender->messages;
    }
    CHECK(messages >= 20);
    CHECK(messages <= 400);
    for (const auto& step : invented.steps) {
      CHECK(step.at < invented.lasts);
      for (const auto& who : step.who)
        CHECK(processes.contains(who));
    }
    CHECK(std::is_sorted(invented.steps.begin(), invented.steps.end(),
                         [](const auto& a, const auto& b) { return a.at < b.at; }));
  }
}

TEST_CASE("an invented story: makes sense, and is the same when it is read from its file") {
  for (std::uint64_t seed = 0; seed < 300; ++seed) {
    CAPTURE(seed);
    const auto invented = invent(seed);
    CHECK(cafmq::to_lines(check(invented)) == "");
    const auto read = read_story(write_story(invented), "invented.json");
    CHECK(cafmq::to_lines(read.faults) == "");
    CHECK(read.what == invented);
  }
}

TEST_CASE("generated scenarios: at least a third have remoting clients, many beside native ones") {
  constexpr int seeds = 300;
  for (const std::uint64_t first : {1ULL, 1'798'000'000'000ULL}) {
    int with_remoting = 0;
    int mixed = 0;
    for (auto seed = first; seed < first + seeds; ++seed) {
      const auto clients = invent(seed).clients;
      if (std::ranges::none_of(clients, uses_remoting)) continue;
      ++with_remoting;
      if (!std::ranges::all_of(clients, uses_remoting)) ++mixed;
    }
    CHECK(3 * with_remoting >= seeds);
    CHECK(3 * mixed >= with_remoting);
    CHECK(mixed < with_remoting);
  }
}

TEST_CASE("generated scenarios: some have proxies, and kill them") {
  int with_kills = 0;
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    const auto invented = invent(seed);
    const auto kills_proxy = [&](const step& one) {
      return one.what == deed::kill
             && std::ranges::count(invented.name_servers, one.who.front()) > 0;
    };
    if (invented.proxies && std::ranges::any_of(invented.steps, kills_proxy)) ++with_kills;
  }
  CHECK(with_kills >= 10);
}

} // namespace explore_test
