#include <doctest/doctest.h>
#include <set>

#include "actors/client/routing/route_cache.hpp"
#include "messages/topic.hpp"

namespace route_cache_test {

using namespace cafmq;

namespace {

topic_route route_of(std::string topic, std::int32_t queues,
                     std::int32_t perm = permission::read_write) {
  return {
    {topic},
    {{{"broker-a"}, queues, queues, perm}, {{"broker-b"}, queues, queues, perm}},
    {{{"c"}, {"broker-a"}, {{0, "127.0.0.1:1"}}}, {{"c"}, {"broker-b"}, {{1, "127.0.0.1:3"}}}}};
}

} // namespace

TEST_CASE("route_cache: only masters take sends, every readable queue can be pulled") {
  route_cache routes;
  routes.watch({"orders"}, false);
  CHECK(routes.update(route_of("orders", 2)) == std::vector<topic_name>{{"orders"}});
  CHECK(routes.update(route_of("orders", 2)).empty());
  auto view = routes.view({"orders"});
  CHECK(view.write_queues
        == std::vector<message_queue>{{{"orders"}, {"broker-a"}, {0}},
                                      {{"orders"}, {"broker-a"}, {1}}});
  CHECK(view.read_queues.size() == 4);
  CHECK(view.problem == 0);
  CHECK(routes.is_read({"orders"}));
  CHECK(routes.brokers({"orders"}) == route_of("orders", 2).brokers);
  route_cache sending;
  sending.watch({"orders"}, true);
  CHECK_FALSE(sending.is_read({"orders"}));
}

TEST_CASE("route_cache: permissions hide queues") {
  route_cache routes;
  routes.watch({"orders"}, false);
  routes.update(route_of("orders", 2, permission::read));
  CHECK(routes.view({"orders"}).write_queues.empty());
  routes.update(route_of("orders", 2, permission::write));
  CHECK(routes.view({"orders"}).read_queues.empty());
}

TEST_CASE("M12: a topic to be created by sending has 4 queues a broker") {
  route_cache routes;
  routes.watch({"orders"}, true);
  CHECK(routes.wanted() == std::vector<topic_name>{{"orders"}, {auto_create_topic_key}});
  routes.update(route_of(auto_create_topic_key, 8));
  CHECK(routes.view({"orders"}).write_queues.empty()); // it may exist already
  routes.update({{"orders"}, {}, {}});
  CHECK(routes.dependents({auto_create_topic_key}) == std::vector<topic_name>{{"orders"}});
  auto view = routes.view({"orders"});
  CHECK(view.write_queues.size() == 4);
  CHECK(view.write_queues.front().topic.value == "orders");
  CHECK(view.read_queues.empty());
  routes.update(route_of("orders", 6));
  CHECK(routes.view({"orders"}).write_queues.size() == 6);
}

TEST_CASE("route_cache: a topic is missing only when TBW102 is known to be missing, too") {
  route_cache routes;
  routes.watch({"orders"}, true);
  routes.update({{"orders"}, {}, {}});
  CHECK(routes.view({"orders"}).problem == 0);
  routes.update({{auto_create_topic_key}, {}, {}});
  CHECK(routes.view({"orders"}).problem == static_cast<std::uint8_t>(errc::topic_not_exist));
  CHECK(
    routes.update(route_of(auto_create_topic_key, 8, permission::read_write | permission::inherit))
    == std::vector<topic_name>{{"orders"}});
  CHECK(routes.view({"orders"}).write_queues.size() == 4);
}

TEST_CASE("M4: a known route outlives the news that nobody serves the topic") {
  route_cache routes;
  routes.watch({"orders"}, false);
  routes.update(route_of("orders", 2));
  CHECK(routes.update({{"orders"}, {}, {}}).empty()); // a name server that has just started
  CHECK(routes.view({"orders"}).write_queues.size() == 2);
  CHECK(routes.update(route_of("orders", 3)).size() == 1);
  CHECK(routes.view({"orders"}).write_queues.size() == 3);
}

TEST_CASE("route_cache: a topic without an answer has neither queues nor a problem") {
  route_cache routes;
  routes.watch({"orders"}, false);
  CHECK(routes.view({"orders"}).problem == 0);
  CHECK(routes.brokers({"orders"}).empty());
  routes.update({{"orders"}, {}, {}});
  CHECK(routes.view({"orders"}).problem == static_cast<std::uint8_t>(errc::topic_not_exist));
}

TEST_CASE("route_cache: a name server that lags behind does not bring a former master back") {
  route_cache routes;
  routes.watch({"orders"}, false);
  auto first = route_of("orders", 2);
  auto second = first;
  first.brokers[0].epoch = 1;
  second.brokers[0] = {{"c"}, {"broker-a"}, {{0, "127.0.0.1:2"}, {1, "127.0.0.1:1"}}, 2};
  auto master = [&] { return routes.brokers({"orders"}).at(0).addresses[0]; };
  auto linked = [](const std::string&) { return true; };
  CHECK(routes.update(first, linked).size() == 1);
  CHECK(routes.update(second, linked).size() == 1);
  CHECK(routes.update(first, linked).empty());
  CHECK(master() == "127.0.0.1:2");
  // With the later master gone the earlier epoch may be a store that begins anew.
  CHECK(routes.update(first).size() == 1);
  CHECK(master() == "127.0.0.1:1");
}

TEST_CASE("M4: a master that answers outlives the news that only its slaves are there") {
  route_cache routes;
  routes.watch({"orders"}, true);
  auto both = route_of("orders", 2);
  both.brokers[0].addresses = {{0, "a:1"}, {1, "a:2"}};
  auto slave_only = both;
  slave_only.brokers[0].addresses.erase(0);
  auto linked = [](const std::string&) { return true; };
  routes.update(both, linked);
  CHECK(routes.update(slave_only, linked).empty()); // a name server that has just started
  CHECK(routes.view({"orders"}).write_queues.size() == 2);
  CHECK(routes.update(slave_only).size() == 1);
  CHECK(routes.view({"orders"}).write_queues.empty());
}

TEST_CASE("route_cache: what the route of one topic says of a broker counts for all") {
  route_cache routes;
  for (auto topic : {"bills", "orders", "plain"})
    routes.watch({topic}, false);
  routes.update(route_of("orders", 2));
  routes.update(route_of("bills", 2));
  routes.update({{"plain"}, {{{"broker-c"}, 1, 1, 6}}, {{{"c"}, {"broker-c"}, {{0, "c:1"}}}}});
  auto changed = route_of("orders", 2);
  changed.brokers[0] = {{"c"}, {"broker-a"}, {{0, "127.0.0.1:2"}, {1, "127.0.0.1:1"}}, 2};
  CHECK(routes.update(changed) == std::vector<topic_name>{{"bills"}, {"orders"}});
  CHECK(routes.brokers({"bills"}).at(0) == changed.brokers[0]);
  CHECK(routes.brokers({"plain"}).size() == 1);
}

TEST_CASE("route_cache: consumers are served by the stand-in, the master, or the first slave") {
  broker_route members{{"c"}, {"broker-a"}, {{0, "m"}, {1, "s1"}, {2, "s2"}}};
  std::set<std::string> links{"m", "s1", "s2"};
  auto reader = [&] {
    return reader_of(members, [&](const std::string& address) { return links.count(address) > 0; });
  };
  CHECK(reader() == 0);
  members.acting = 2;
  CHECK(reader() == 2);
  links.erase("s2");
  CHECK(reader() == 0); // better than nobody: it says so when it does not lead
  links.erase("m");
  CHECK(reader() == 1);
  links.clear();
  CHECK_FALSE(reader());
  members.acting = 7; // no longer there
  links = {"m"};
  CHECK(reader() == 0);
}

} // namespace route_cache_test
