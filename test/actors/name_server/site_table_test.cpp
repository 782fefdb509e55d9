#include <doctest/doctest.h>

#include "actors/name_server/site_table.hpp"
#include "support/site_replicas.hpp"

namespace site_table_test {

using namespace cafmq;
using namespace cafmq::site_replicas;
using namespace std::chrono_literals;

const site_table::time_point start{};

TEST_CASE("site_table: a standby sends clients on, until its site has masters") {
  site_table table{1h};
  CHECK(table.obstacle(start).empty());
  auto one = learner("west", 1);
  CHECK(table.hear({one, {master("east", 1)}, "east:9876"}, start));
  CHECK(!table.hear({one, {master("east", 1)}, "east:9876"}, start));
  CHECK(table.obstacle(start) == "site west is the standby");
  CHECK(is_standby_listing(table.listing({}, start)));
  CHECK(table.active_name_server(start) == "east:9876");
  CHECK(table.active_name_server(start + 1min).empty());
  CHECK(table.listing({}, start + 2s).others.at(0).silent_ms == 2'000);
  one.role = {1, true};
  table.hear({one}, start + 1s);
  CHECK(table.obstacle(start + 1s) == "site west is being promoted");
  table.hear({master("west", 1, 1)}, start + 2s);
  CHECK(table.obstacle(start + 2s).empty());
}

TEST_CASE("site_table: the replicas of a move are known before they register") {
  site_table table{1h};
  auto first = learner("west", 1), second = learner("west", 1);
  second.broker = {"broker-b"};
  table.hear({first}, start);
  table.hear({second}, start);
  CHECK(table.moving_replicas(start).empty());
  first.role = {1, true};
  table.hear({first}, start + 1s);
  CHECK(table.moving_replicas(start + 2s).size() == 2);
  // One that has been active is in the roster, or was drained.
  const auto later = table.moving_replicas(start + 10min);
  REQUIRE(later.size() == 1);
  CHECK(later[0].broker == second.broker);
  CHECK(later[0].missing_ms == 600'000);
}

TEST_CASE("site_table: a learner without a site stops no client, and is forgotten only if silent") {
  site_table table{1h};
  table.hear({learner("", 4)}, start);
  CHECK(table.obstacle(start).empty());
  CHECK(!table.forget({"broker-a"}, 4, start));
  SUBCASE("by an operator") { CHECK(table.forget({"broker-a"}, 4, start + 1min)); }
  SUBCASE("in time") { table.expire(start + 2h); }
  CHECK(table.listing({}, start + 2h).replicas.empty());
}

TEST_CASE("site_table: a standby without learners finds the active site, also after a restart") {
  site_table first{1h};
  first.hear({learner("west", 1), {}, "east:1"}, start);
  first.hear({learner("west", 1), {}, "east:2"}, start);
  const auto saved = first.review(false, start);
  CHECK(saved == standby_record{"west", {"east:1", "east:2"}, {broker_name{"broker-a"}}});
  CHECK(!first.needs_probe(start));
  CHECK(first.needs_probe(start + 1min));

  site_table table{1h, saved};
  table.review(false, start);
  CHECK(table.obstacle(start) == "site west is the standby");
  CHECK(is_standby_listing(table.listing({}, start)));
  CHECK(table.forwards(start));
  CHECK(!table.forwards(start + site_table::holding_time));
  CHECK(!table.take_probe("east:1", {}, start + 1min));
  CHECK(table.take_probe("east:2", {{master("east", 1)}}, start + 1min));
  table.review(false, start + 1min);
  CHECK(table.forwards(start + 1min));
  CHECK(table.active_name_server(start + 1min) == "east:2");
  SUBCASE("it was promoted meanwhile") { table.hear({master("west", 1, 1)}, start + 1min); }
  SUBCASE("the cluster has one site now") { table.review(true, start + 1min); }
  CHECK(table.review(false, start + 1min) == standby_record{});
  CHECK(table.obstacle(start + 1min).empty());
}

TEST_CASE("site_table: an empty site turns clients away only if all its replicas wait") {
  site_table table{1h};
  auto empty = learner("east", 1);
  empty.role.is_active = true;
  empty.broker = {"broker-b"};
  empty.awaits_other_site = true;
  table.hear({empty}, start);
  CHECK(table.review(false, start) == standby_record{});
  CHECK(table.obstacle(start) == "site east is empty, and waits for the other site");
  CHECK(!table.forwards(start + site_table::holding_time));
  table.hear({master("east", 1)}, start);
  CHECK(table.obstacle(start).empty());
}

TEST_CASE("site_table: a standby remembers a broker name that it does not copy") {
  site_table east{1h}, west{1h};
  auto uncopied = master("east", 1);
  uncopied.broker = {"broker-b"};
  east.hear({master("east", 1), {learner("west", 1)}}, start);
  east.hear({uncopied}, start);
  const auto names = east.uncopied_names(start);
  REQUIRE(names == std::vector{uncopied.broker});
  west.hear({learner("west", 1), {}, "east:1", names}, start);
  CHECK(west.listing({}, start).uncopied == names);

  SUBCASE("after the loss of the active site and a restart") {
    west.hear({learner("west", 1)}, start);
    west = site_table{1h, west.review(false, start), start + 2h};
    west.hear({learner("west", 1)}, start + 2h);
    west.expire(start + 2h);
    CHECK(west.listing({}, start + 2h).uncopied == names);
    CHECK(west.forget(uncopied.broker, 0, start + 2h));
  }
  SUBCASE("until the active site forgets it") {
    west.hear({learner("west", 1), {}, "east:1"}, start);
  }
  SUBCASE("only a current listing brings a forgotten name back") {
    CHECK(west.forget(uncopied.broker, 0, start));
    west.hear({learner("west", 1), {}, "east:1", names}, start + 5s);
    CHECK(west.forget(uncopied.broker, 0, start + 5s));
    west.hear({learner("west", 1), {}, "east:1", names}, start + 6s);
  }
  SUBCASE("until it expires") { west.expire(start + 2h); }
  CHECK(west.listing({}, start + 2h).uncopied.empty());
}

} // namespace site_table_test
