#include <doctest/doctest.h>

#include "actors/client/routing/link_table.hpp"

using namespace cafmq;
using namespace std::chrono_literals;

TEST_CASE("link_table: a failed address is dialled again later and later, up to a limit") {
  link_table links{{.first = 100ms, .longest = 400ms}};
  link_table::time_point now{};
  links.want({"a:1", "b:1"}, now);
  CHECK(links.take_due(now) == std::vector<std::string>{"a:1", "b:1"});
  CHECK(links.take_due(now).empty());
  links.linked("b:1", now);
  for (auto wait : {100ms, 200ms, 400ms, 400ms}) {
    links.failed("a:1", now, 0);
    CHECK(links.take_due(now + wait - 1ms).empty());
    now += wait;
    CHECK(links.take_due(now) == std::vector<std::string>{"a:1"});
  }
}

TEST_CASE("link_table: a dial that timed out is repeated at once, however many came before") {
  link_table links;
  link_table::time_point now{};
  links.want({"a:1"}, now);
  for (int dials = 0; dials < 20; ++dials) {
    REQUIRE(links.take_due(now).size() == 1);
    now += 3s;
    links.failed("a:1", now, 499);
  }
}

TEST_CASE(
  "link_table: chance spreads retries, hurry ends the wait, unwanted addresses are forgotten") {
  link_table links{{.first = 100ms, .longest = 400ms}};
  link_table::time_point now{};
  links.want({"a:1"}, now);
  links.take_due(now);
  links.failed("a:1", now, 50);
  CHECK(links.take_due(now + 149ms).empty());
  links.hurry("a:1", now + 1ms);
  CHECK(links.take_due(now + 1ms).size() == 1);
  links.want({}, now);
  links.failed("a:1", now, 0);
  CHECK(links.take_due(now + 1h).empty());
}

TEST_CASE("link_table: a link that has lived is dialled again at once, one that keeps breaking is "
          "not") {
  link_table links{{.first = 100ms, .longest = 400ms}};
  link_table::time_point now{};
  links.want({"a:1"}, now);
  for (auto wait : {100ms, 200ms, 400ms}) {
    CHECK(links.take_due(now).size() == 1);
    links.linked("a:1", now);
    links.broke("a:1", now, 0);
    CHECK(links.take_due(now + wait - 1ms).empty());
    now += wait;
  }
  CHECK(links.take_due(now).size() == 1);
  links.linked("a:1", now);
  now += 400ms;
  links.broke("a:1", now, 0);
  CHECK(links.take_due(now).size() == 1);
}

TEST_CASE(
  "link_table: a dial that began before its server was back is followed by another at once") {
  link_table links{{.first = 100ms, .longest = 400ms}};
  link_table::time_point now{};
  links.want({"a:1"}, now);
  links.take_due(now);
  links.failed("a:1", now, 0);
  now += 100ms;
  CHECK(links.take_due(now).size() == 1);
  links.hurry("a:1", now);
  CHECK(links.take_due(now).empty()); // it is under way
  links.failed("a:1", now, 0);
  CHECK(links.take_due(now).size() == 1);
  links.failed("a:1", now, 0);
  CHECK(links.take_due(now).empty());
}
