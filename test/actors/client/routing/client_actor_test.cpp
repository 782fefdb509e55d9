#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>
#include <doctest/doctest.h>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "actors/client/routing/client_actor.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/admin/cluster_info.hpp"
#include "messages/admin/route_changes.hpp"
#include "messages/admin/topic_overview.hpp"
#include "messages/client_events.hpp"
#include "messages/name_server.hpp"
#include "support/deterministic_system.hpp"
#include "support/refusals.hpp"

namespace client_actor_test {

using namespace cafmq;
using namespace std::chrono_literals;
using cafmq::test::deterministic_system;

namespace {

/// A network of probes and scripted name servers by address.
struct network {
  std::map<std::string, name_server_handle> name_servers;
  std::map<std::string, broker_handle> brokers;
  std::map<std::string, topic_route> routes; // what every name server answers
  int route_requests = 0;
  int dials = 0;        // to brokers
  bool is_slow = false; // dials wait until somebody asks for a controller
  std::vector<caf::typed_response_promise<broker_link>> waiting;

  caf::expected<broker_link> link_to(const std::string& address) const {
    auto found = brokers.find(address);
    if (found == brokers.end()) return make_error(errc::broker_not_exist);
    return broker_link{found->second};
  }
};
using network_ptr = std::shared_ptr<network>;

connector_handle::behavior_type fake_connector(connector_handle::pointer self, network_ptr net) {
  return {
    [=](const connect_name_server& to) -> caf::result<name_server_link> {
      auto found = net->name_servers.find(to.address);
      if (found == net->name_servers.end()) return make_error(errc::broker_not_exist);
      return name_server_link{found->second};
    },
    [=](const connect_broker& to) -> caf::result<broker_link> {
      ++net->dials;
      if (net->is_slow) {
        net->waiting.push_back(self->make_response_promise<broker_link>());
        return net->waiting.back();
      }
      auto link = net->link_to(to.address);
      if (!link) return link.error();
      return *link;
    },
    [=](const connect_controller&) -> caf::result<controller_link> {
      for (auto& one : std::exchange(net->waiting, {}))
        one.deliver(*net->link_to("b:1"));
      return make_error(errc::broker_not_exist);
    },
  };
}

caf::behavior fake_name_server(caf::event_based_actor* self, network_ptr net) {
  make_safe(self);
  return {
    [](const register_broker&) { return broker_registered{}; },
    [](const unregister_broker&) {},
    [=](const get_topic_route& query) -> caf::result<topic_route> {
      ++net->route_requests;
      auto found = net->routes.find(query.topic.value);
      if (found == net->routes.end()) return make_error(errc::topic_not_exist);
      return found->second;
    },
    [](const subscribe_routes&) {},
    [](const describe_topics&) { return topic_overview{{{{"orders"}}}}; },
    [](const get_cluster_info&) { return cluster_info{}; },
  };
}

struct fixture {
  deterministic_system system;
  network_ptr net = std::make_shared<network>();
  connector_handle connector = system.spawn(fake_connector, net);
  test::probe broker = system.spawn_probe();
  test::probe watcher = system.spawn_probe();
  std::vector<client_event> events;
  client_handle client;

  explicit fixture(std::vector<std::string> reachable = {"n1:1", "n2:1"}) {
    for (const auto& address : reachable)
      net->name_servers[address] =
        test::spawn_partial<name_server_handle>(system.system(), fake_name_server, net);
    net->brokers["b:1"] = broker.as<broker_handle>();
    net->routes["orders"] = {{"orders"},
                             {{{"broker-a"}, 2, 2, permission::read_write}},
                             {{{"c"}, {"broker-a"}, {{0, "b:1"}}}}};
    client_config config;
    config.namesrv_addr = {"n1:1", "n2:1"};
    client = spawn_client(
      system.system(), config, connector, [] { return std::uint64_t{0}; },
      [this](const client_event& event) { events.push_back(event); });
    system.settle();
  }
};

} // namespace

TEST_CASE_FIXTURE(fixture, "client: a watcher is shown the route with its links") {
  system.send_from(watcher, client, watch_topic{{"orders"}, false});
  auto view = watcher.last<topic_view>();
  REQUIRE(view);
  CHECK(view->write_queues.size() == 2);
  CHECK(view->brokers.count({"broker-a"}) == 1);
}

TEST_CASE_FIXTURE(
  fixture, "client: a broker's death takes its link out of the view, a reconnect puts it back") {
  system.send_from(watcher, client, watch_topic{{"orders"}, false});
  net->brokers.clear();
  system.kill(broker);
  CHECK(watcher.last<topic_view>()->brokers.empty());
  CHECK(watcher.last<topic_view>()->write_queues.size() == 2);
  auto restarted = system.spawn_probe();
  net->brokers["b:1"] = restarted.as<broker_handle>();
  system.advance(1s);
  CHECK(watcher.last<topic_view>()->brokers.count({"broker-a"}) == 1);
}

TEST_CASE_FIXTURE(fixture, "client: the program hears of connections that come and go") {
  system.send_from(watcher, client, watch_topic{{"orders"}, false});
  REQUIRE(events.size() == 1);
  CHECK(std::get<broker_connected>(events[0]).broker == "broker-a");
  CHECK(std::get<broker_connected>(events[0]).address == "b:1");
  CHECK(std::get<broker_connected>(events[0]).away == 0ms);
  net->brokers.clear();
  system.kill(broker);
  system.advance(10s); // in vain
  REQUIRE(events.size() == 2);
  CHECK(std::get<broker_lost>(events[1]).broker == "broker-a");
  CHECK(std::get<broker_lost>(events[1]).reason == "the broker has stopped");
  auto restarted = system.spawn_probe();
  net->brokers["b:1"] = restarted.as<broker_handle>();
  system.advance(10s);
  REQUIRE(events.size() == 3);
  CHECK(std::get<broker_connected>(events[2]).away >= 10s);
  system.kill(restarted, caf::exit_reason::remote_link_unreachable);
  CHECK(std::get<broker_lost>(events.at(3)).reason == "the connection was lost");
}

TEST_CASE_FIXTURE(fixture,
                  "client: a name server's death moves it to the next, and known routes stay") {
  system.send_from(watcher, client, watch_topic{{"orders"}, false});
  system.kill(net->name_servers["n1:1"]);
  net->name_servers.erase("n1:1");
  auto before = net->route_requests;
  net->routes["orders"].queues[0].write_queues = 5;
  system.advance(31s);
  CHECK(net->route_requests > before);
  CHECK(watcher.last<topic_view>()->write_queues.size() == 5);
}

TEST_CASE_FIXTURE(fixture, "M3: with all name servers gone the known routes stay") {
  system.send_from(watcher, client, watch_topic{{"orders"}, false});
  for (auto& [address, handle] : std::exchange(net->name_servers, {}))
    system.kill(handle);
  system.advance(10min);
  CHECK(watcher.last<topic_view>()->write_queues.size() == 2);
  CHECK(watcher.last<topic_view>()->brokers.size() == 1);
  auto answer = system.request<topic_overview>(client, describe_topics{});
  system.advance(4s);
  CHECK(code_of(answer.get().error()) == errc::no_name_server);
}

TEST_CASE("client: without any name server the watcher learns why") {
  fixture f{{}};
  f.system.send_from(f.watcher, f.client, watch_topic{{"orders"}, false});
  f.system.advance(3s);
  auto view = f.watcher.last<topic_view>();
  REQUIRE(view);
  CHECK(view->problem == static_cast<std::uint8_t>(errc::no_name_server));
  CHECK(view->problem_sentence.find("n1:1;n2:1") != std::string::npos);
}

TEST_CASE("client: who watches a topic when no name server answers learns it at once") {
  fixture f{{}};
  f.system.send_from(f.watcher, f.client, watch_topic{{"orders"}, false});
  auto view = f.watcher.last<topic_view>();
  REQUIRE(view);
  CHECK(view->problem == static_cast<std::uint8_t>(errc::no_name_server));
  f.net->name_servers["n1:1"] =
    test::spawn_partial<name_server_handle>(f.system.system(), fake_name_server, f.net);
  f.system.advance(2s);
  CHECK(f.watcher.last<topic_view>()->problem == 0);
  CHECK(f.watcher.last<topic_view>()->write_queues.size() == 2);
}

TEST_CASE_FIXTURE(fixture, "client: a pushed route change reaches the watchers at once") {
  system.send_from(watcher, client, watch_topic{{"orders"}, false});
  auto changed = net->routes["orders"];
  changed.queues[0].read_queues = 9;
  system.send(caf::actor_cast<route_listener_handle>(client), topic_route_changed{changed});
  CHECK(watcher.last<topic_view>()->read_queues.size() == 9);
}

TEST_CASE_FIXTURE(fixture, "M4: a name server that forgot everything takes no route away") {
  system.send_from(watcher, client, watch_topic{{"orders"}, true});
  net->routes.clear();
  system.advance(31s);
  CHECK(watcher.last<topic_view>()->write_queues.size() == 2);
  CHECK(watcher.last<topic_view>()->problem == 0);
}

TEST_CASE_FIXTURE(fixture,
                  "client: a broker that leaves the route stays linked as long as it lives") {
  auto other = system.spawn_probe();
  net->brokers["b:2"] = other.as<broker_handle>();
  auto alone = net->routes["orders"];
  auto both = alone;
  both.queues.push_back({{"broker-b"}, 2, 2, permission::read_write});
  both.brokers.push_back({{"c"}, {"broker-b"}, {{0, "b:2"}}});
  net->routes["orders"] = both;
  system.send_from(watcher, client, watch_topic{{"orders"}, false});
  CHECK(watcher.last<topic_view>()->brokers.size() == 2);
  net->routes["orders"] = alone;
  system.send(caf::actor_cast<route_listener_handle>(client), topic_route_changed{alone});
  CHECK(watcher.last<topic_view>()->write_queues.size() == 2);
  CHECK(watcher.last<topic_view>()->brokers.count({"broker-b"}) == 1);
  system.kill(other);
  CHECK(watcher.last<topic_view>()->brokers.count({"broker-b"}) == 0);
  CHECK(watcher.last<topic_view>()->addresses.count({"broker-b"}) == 0);
}

TEST_CASE_FIXTURE(fixture,
                  "client: a slave that was promoted takes the master's place in the view") {
  auto slave = system.spawn_probe();
  net->brokers["b:2"] = slave.as<broker_handle>();
  auto& route = net->routes["orders"];
  route.brokers[0] = {{"c"}, {"broker-a"}, {{0, "b:1"}, {1, "b:2"}}, 1};
  system.send_from(watcher, client, watch_topic{{"orders"}, false});
  REQUIRE(watcher.last<topic_view>());
  CHECK(watcher.last<topic_view>()->brokers[{"broker-a"}] == broker.as<broker_handle>());
  route.brokers[0] = {{"c"}, {"broker-a"}, {{0, "b:2"}, {1, "b:1"}}, 2};
  system.send(caf::actor_cast<route_listener_handle>(client), topic_route_changed{route});
  auto view = watcher.last<topic_view>();
  CHECK(view->brokers[{"broker-a"}] == slave.as<broker_handle>());
  CHECK(view->addresses[{"broker-a"}] == "b:2");
}

TEST_CASE_FIXTURE(fixture, "client: a broker that is back is linked as soon as the route says so") {
  system.send_from(watcher, client, watch_topic{{"orders"}, false});
  net->brokers.clear();
  system.kill(broker);
  system.advance(20s); // the next dial is up to 7.5 s away
  auto restarted = system.spawn_probe();
  net->brokers["b:1"] = restarted.as<broker_handle>();
  CHECK(watcher.last<topic_view>()->brokers.empty());
  system.send(caf::actor_cast<route_listener_handle>(client),
              topic_route_changed{net->routes["orders"]});
  CHECK(watcher.last<topic_view>()->brokers.count({"broker-a"}) == 1);
}

TEST_CASE_FIXTURE(fixture, "client: a view holds the brokers of its own topic only") {
  auto other = system.spawn_probe();
  net->brokers["b:2"] = other.as<broker_handle>();
  net->routes["bills"] = {{"bills"},
                          {{{"broker-b"}, 1, 1, permission::read_write}},
                          {{{"c"}, {"broker-b"}, {{0, "b:2"}}}}};
  system.send_from(watcher, client, watch_topic{{"orders"}, false});
  system.send_from(watcher, client, watch_topic{{"bills"}, false});
  auto view = watcher.last<topic_view>();
  REQUIRE(view->topic.value == "bills");
  CHECK(view->brokers.size() == 1);
  CHECK(view->brokers.count({"broker-b"}) == 1);
}

TEST_CASE_FIXTURE(fixture,
                  "client: a topic that a consumer waits for can still be created by sending") {
  net->routes[auto_create_topic_key] = {{auto_create_topic_key},
                                        {{{"broker-a"}, 8, 8, permission::read_write}},
                                        {{{"c"}, {"broker-a"}, {{0, "b:1"}}}}};
  system.send_from(watcher, client, watch_topic{{"new"}, false});
  CHECK(watcher.last<topic_view>()->problem == static_cast<std::uint8_t>(errc::topic_not_exist));
  auto sender = system.spawn_probe();
  system.send_from(sender, client, watch_topic{{"new"}, true});
  for (const auto& view : sender.received<topic_view>())
    CHECK(view.problem == 0);
  REQUIRE(sender.last<topic_view>());
  CHECK(sender.last<topic_view>()->write_queues.size() == 4);
  CHECK(sender.last<topic_view>()->read_queues.empty());
  // The same when another topic was created before, so that nothing has to be asked.
  system.send_from(watcher, client, watch_topic{{"newer"}, false});
  system.send_from(sender, client, watch_topic{{"newer"}, true});
  CHECK(sender.last<topic_view>()->topic.value == "newer");
  CHECK(sender.last<topic_view>()->write_queues.size() == 4);
}

namespace {

/// A broker name with a master and a slave, and a consumer of its topic.
struct pair_of_brokers : fixture {
  test::probe slave = system.spawn_probe();
  topic_route& route = net->routes["orders"];

  pair_of_brokers() {
    net->brokers["b:2"] = slave.as<broker_handle>();
    route.brokers[0].addresses[1] = "b:2";
    system.send_from(watcher, client, watch_topic{{"orders"}, false});
  }
  void push() {
    system.send(caf::actor_cast<route_listener_handle>(client), topic_route_changed{route});
  }
  broker_handle reader() { return watcher.last<topic_view>()->readers[{"broker-a"}]; }
};

} // namespace

TEST_CASE_FIXTURE(pair_of_brokers,
                  "M6: with its master gone a topic is read from the slave at once") {
  CHECK(reader() == broker.as<broker_handle>());
  CHECK(watcher.last<topic_view>()->slaves[{"broker-a"}][1] == slave.as<broker_handle>());
  net->brokers.erase("b:1");
  system.kill(broker); // no time passes
  CHECK(reader() == slave.as<broker_handle>());
  CHECK(watcher.last<topic_view>()->brokers.empty()); // sends go elsewhere
  auto restarted = system.spawn_probe();
  net->brokers["b:1"] = restarted.as<broker_handle>();
  push();
  CHECK(reader() == restarted.as<broker_handle>());
}

TEST_CASE_FIXTURE(pair_of_brokers,
                  "M6: a slave that stands in is read, though the master is linked") {
  route.brokers[0].acting = 1;
  push();
  CHECK(reader() == slave.as<broker_handle>());
  CHECK(watcher.last<topic_view>()->brokers[{"broker-a"}] == broker.as<broker_handle>());
  route.brokers[0].acting = 0;
  push();
  CHECK(reader() == broker.as<broker_handle>());
}

TEST_CASE_FIXTURE(pair_of_brokers,
                  "client: who consumes what the program so far only sent is shown its readers") {
  auto sender = system.spawn_probe();
  system.send_from(sender, client, watch_topic{{"orders"}, true});
  auto late = system.spawn_probe();
  system.send_from(late, client, watch_topic{{"orders"}});
  REQUIRE(late.last<topic_view>());
  CHECK(late.last<topic_view>()->readers.contains({"broker-a"}));
}

TEST_CASE_FIXTURE(pair_of_brokers, "client: who only sends needs no links to slaves") {
  auto sender = system.spawn_probe();
  net->routes["sent"] = route;
  net->routes["sent"].topic = {"sent"};
  system.send_from(sender, client, watch_topic{{"sent"}, true});
  CHECK(sender.last<topic_view>()->brokers.size() == 1);
  CHECK(sender.last<topic_view>()->readers.empty());
  CHECK(sender.last<topic_view>()->slaves.empty());
}

TEST_CASE_FIXTURE(pair_of_brokers,
                  "client: a master that is a slave now takes no sends, though it is linked") {
  route.brokers[0] = {{"c"}, {"broker-a"}, {{1, "b:2"}, {2, "b:1"}}, 2};
  push();
  CHECK(watcher.last<topic_view>()->brokers.empty());
  route.brokers[0].addresses = {{0, "b:2"}, {2, "b:1"}};
  push();
  CHECK(watcher.last<topic_view>()->brokers[{"broker-a"}] == slave.as<broker_handle>());
  CHECK(reader() == slave.as<broker_handle>());
  // The program hears that there is another master.
  CHECK(std::get<broker_connected>(events.back()).address == "b:2");
}

TEST_CASE_FIXTURE(pair_of_brokers, "client: programs do not hear of slaves that come and go") {
  CHECK(events.size() == 1);
  net->brokers.erase("b:2");
  system.kill(slave);
  CHECK(events.size() == 1);
  CHECK(watcher.last<topic_view>()->slaves.empty());
}

TEST_CASE_FIXTURE(fixture, "client: all who ask for a broker share one link, until it breaks") {
  CHECK(system.ask<broker_link>(client, connect_broker{"b:1"}));
  CHECK(system.ask<broker_link>(client, connect_broker{"b:1"}));
  CHECK(net->dials == 1);
  CHECK(system.ask<broker_link>(client, connect_broker{"b:9"}).error() == errc::broker_not_exist);
  system.send_from(watcher, client, watch_topic{{"orders"}, false}); // it needs the broker, too
  CHECK(watcher.last<topic_view>()->brokers.contains({"broker-a"}));
  CHECK(net->dials == 2);
  net->brokers.clear();
  system.kill(broker);
  CHECK_FALSE(system.ask<broker_link>(client, connect_broker{"b:1"}));
}

TEST_CASE_FIXTURE(fixture, "client: a broker is dialled once for topics and tools together") {
  net->is_slow = true;
  const auto first = system.request<broker_link>(client, connect_broker{"b:1"});
  system.send_from(watcher, client, watch_topic{{"orders"}, false});
  const auto second = system.request<broker_link>(client, connect_broker{"b:1"});
  REQUIRE(net->waiting.size() == 1);
  system.ask<controller_link>(connector, connect_controller{});
  CHECK(first.succeeded());
  CHECK(second.succeeded());
  CHECK(watcher.last<topic_view>()->brokers.contains({"broker-a"}));
  CHECK(net->dials == 1);
}

TEST_CASE_FIXTURE(fixture, "client: a broker that returns to the route keeps its connection") {
  net->brokers["b:2"] = system.spawn_probe().as<broker_handle>();
  const auto here = net->routes["orders"];
  auto elsewhere = here;
  SUBCASE("the topic was on another broker") {
    elsewhere.queues[0].broker = {"broker-b"};
    elsewhere.brokers[0] = {{"c"}, {"broker-b"}, {{0, "b:2"}}};
  }
  SUBCASE("it was a slave") { elsewhere.brokers[0].addresses = {{0, "b:2"}, {1, "b:1"}}; }
  system.send_from(watcher, client, watch_topic{{"orders"}, true});
  for (const auto& route : {elsewhere, here})
    system.send(caf::actor_cast<route_listener_handle>(client), topic_route_changed{route});
  CHECK(net->dials == 2);
  CHECK(watcher.last<topic_view>()->brokers[{"broker-a"}] == broker.as<broker_handle>());

  const auto restarted = system.spawn_probe();
  net->brokers["b:1"] = restarted.as<broker_handle>();
  system.kill(broker);
  system.advance(1s);
  CHECK(watcher.last<topic_view>()->brokers[{"broker-a"}] == restarted.as<broker_handle>());
}

TEST_CASE_FIXTURE(fixture, "client: a broker that was asked for and is gone is dialled again") {
  REQUIRE(system.ask<broker_link>(client, connect_broker{"b:1"}));
  system.kill(broker);
  auto restarted = system.spawn_probe();
  net->brokers["b:1"] = restarted.as<broker_handle>();
  const auto link = system.ask<broker_link>(client, connect_broker{"b:1"});
  REQUIRE(link);
  CHECK(link->handle == restarted.as<broker_handle>());
}

} // namespace client_actor_test
