#include <doctest/doctest.h>

#include "actors/client/remoting/master_watch.hpp"
#include "messages/topic.hpp"

namespace master_watch_test {

using namespace cafmq;
using remote::master_watch;

namespace {

topic_route route_with(std::int64_t member, const char* address = "host:1") {
  return {{"orders"},
          {{{"broker-a"}, 4, 4, permission::read_write}},
          {{{"shop"}, {"broker-a"}, {{member, address}}}}};
}

} // namespace

TEST_CASE("master_watch: a lost master is polled for until it is back, or for a limited time") {
  master_watch watch;
  CHECK_FALSE(watch.note(route_with(1))); // it never had one
  CHECK_FALSE(watch.note(route_with(0)));
  CHECK(watch.note(route_with(1)));
  CHECK_FALSE(watch.note(route_with(1))); // a poll is due already
  watch.begin_poll({"orders"});
  CHECK_FALSE(watch.note(route_with(0)));
  int polls = 0;
  for (; watch.note({{"orders"}, {}, {}}) && polls <= master_watch::polls_max; ++polls)
    watch.begin_poll({"orders"});
  CHECK(polls == master_watch::polls_max);
}

TEST_CASE("master_watch: a broken connection counts before the name server knows of it") {
  master_watch watch;
  watch.note(route_with(0));
  CHECK(watch.lose("host:9").empty());
  CHECK(watch.lose("host:1") == std::vector<topic_name>{{"orders"}});
  watch.begin_poll({"orders"});
  CHECK(watch.note(route_with(0)));
  watch.begin_poll({"orders"});
  SUBCASE("another master") { CHECK_FALSE(watch.note(route_with(0, "host:2"))); }
  SUBCASE("the same again") {
    watch.find("host:1");
    CHECK_FALSE(watch.note(route_with(0)));
  }
}

} // namespace master_watch_test
