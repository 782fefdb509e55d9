#include <doctest/doctest.h>

#include "actors/broker/producer_group/producer_table.hpp"
#include "config/broker_config.hpp"
#include "messages/errors.hpp"

using namespace std::chrono_literals;

namespace cafmq::producer_table_test {
namespace {

const producer_table::time_point start{};

join_producer_group as(std::string client) { return {{"g"}, {std::move(client)}}; }

TEST_CASE("producer_table: a replayed join never keeps the client's own connection out") {
  auto replayed = as("a");
  replayed.is_replayed = true;
  producer_table table{producer_group_settings_of({})};
  REQUIRE(table.join(replayed, 1, start));
  REQUIRE(table.join(replayed, 2, start));
  CHECK(table.join(as("a"), 1, start)->replaced == 2);
  REQUIRE(table.join(replayed, 1, start));
  CHECK(code_of(table.join(replayed, 3, start).error()) == errc::already_member);
  CHECK(table.process_of({"a"}) == 1);
}

TEST_CASE("producer_table: members stay while they repeat their joining within 120 s") {
  producer_table table{producer_group_settings_of({})};
  REQUIRE(table.join(as("a"), 1, start));
  REQUIRE(table.join(as("b"), 2, start));
  REQUIRE(table.join(as("b"), 2, start + 60s));
  CHECK(table.expire(start + 120s).empty());
  CHECK(table.expire(start + 120s + 1ms) == std::vector<client_id>{{"a"}});
  CHECK(table.size() == 1);
  CHECK_FALSE(table.knows(1));
  table.leave({"b"}, 2);
  CHECK(table.size() == 0);
  CHECK_FALSE(table.knows(2));
}

TEST_CASE("M9 producer_table: the last place is given, one more is refused") {
  broker_config config;
  config.group_members_max = 2;
  producer_table table{producer_group_settings_of(config)};
  CHECK(table.join(as("a"), 1, start));
  CHECK(table.join(as("b"), 1, start));
  CHECK(code_of(table.join(as("c"), 1, start).error()) == errc::system_busy);
  CHECK(table.join(as("a"), 1, start)); // a member renews even then
}

TEST_CASE("producer_table: of two processes with one client id the last to join counts") {
  producer_table table{producer_group_settings_of({})};
  REQUIRE(table.join(as("a"), 1, start));
  auto second = table.join(as("a"), 2, start);
  REQUIRE(second);
  CHECK(second->replaced == producer_table::process{1});
  CHECK(table.size() == 1);
  CHECK(code_of(table.join(as("a"), 1, start).error()) == errc::already_member);
  CHECK_FALSE(table.join(as("a"), 2, start)->replaced);
  SUBCASE("what the first one does is nothing to the second") {
    table.leave({"a"}, 1);
    CHECK(table.size() == 1);
    table.end(1);
    CHECK(table.size() == 1);
  }
  SUBCASE("when the second has gone the first one is back with its next heartbeat") {
    table.end(2);
    CHECK(table.size() == 0);
    CHECK_FALSE(table.join(as("a"), 1, start)->replaced);
    CHECK(table.size() == 1);
  }
}

} // namespace
} // namespace cafmq::producer_table_test
