#include <doctest/doctest.h>

#include "messages/admin/cluster_info.hpp"
#include "messages/name_server.hpp"
#include "messages/reachability.hpp"
#include "messages/remoting/command.hpp"
#include "runtime/testing/simulation/simulated_cluster.hpp"
#include "runtime/testing/simulation/simulated_sessions.hpp"

namespace cafmq::readiness_test {

using namespace std::chrono_literals;
using names = std::vector<std::string>;

/// Machine i has name server ni, controller ci and replica ai. The master is a1.
struct three_machines : simulation::simulated_cluster {
  three_machines() {
    for (const auto& name : servers)
      add_name_server(name);
    for (const auto* name : {"c1", "c2", "c3"})
      add_controller(name);
    for (const auto* name : {"n1", "n2", "n3", "c1", "c2", "c3"})
      REQUIRE_FALSE(start(name));
    broker_config config;
    config.store = simulation::small_store();
    config.broker_name = "a";
    config.broker_role = broker_role_type::sync_master;
    for (const auto* name : {"a1", "a2", "a3"}) {
      ++config.broker_id;
      add_broker(name, config);
      REQUIRE_FALSE(start(name));
      system.advance(10s);
    }
    REQUIRE(master_at("n2") == address("a1"));
  }

  void cut(const names& from, const names& to, bool is_cut = true) {
    for (const auto& one : from)
      for (const auto& other : to)
        change_link(one, other, [&](auto& link) { link.is_cut = is_cut; });
  }

  void part_first_machine(bool is_cut = true) {
    const names first{"n1", "c1", "a1"}, rest{"n2", "c2", "a2", "n3", "c3", "a3"};
    cut(first, rest, is_cut);
    cut(rest, first, is_cut);
  }

  names ready() {
    names result;
    for (const auto& name : servers)
      if (runs(name)
          && system
               .ask<name_server_status>(caf::actor_cast<name_server_handle>(name_server(name)),
                                        get_name_server_status{})
               ->obstacle.empty())
        result.push_back(name);
    return result;
  }

  void check_always_ready(const names& expected, std::chrono::seconds time) {
    for (const auto end = system.now() + time; system.now() < end; system.advance(250ms))
      REQUIRE(ready() == expected);
  }

  std::string master_at(const std::string& server) {
    auto cluster = system.ask<cluster_info>(name_server(server), get_cluster_info{});
    return cluster->brokers.at(0).addresses[0];
  }

  const names servers{"n1", "n2", "n3"};
};

TEST_CASE_FIXTURE(three_machines, "readiness: a machine that is cut off is not ready, for as long "
                                  "as that lasts") {
  part_first_machine();
  system.advance(3s);
  check_always_ready({"n2", "n3"}, 130s); // beyond the end of its connections
  part_first_machine(false);
  system.advance(4s);
  CHECK(ready() == servers);
}

TEST_CASE_FIXTURE(three_machines, "readiness: a name server that lacks the master is not ready") {
  SUBCASE("it does not reach the master") { cut({"n2"}, {"a1"}); }
  SUBCASE("the master does not reach it") { cut({"a1"}, {"n2"}); }
  SUBCASE("the next master does not reach it") {
    cut({"a2", "a3"}, {"n2"});
    check_always_ready(servers, 5s);
    kill("a1");
    system.advance(1s);
  }
  system.advance(2'600ms);
  check_always_ready({"n1", "n3"}, 10s);
  cut({"n2"}, {"a1"}, false);
  cut({"a1", "a2", "a3"}, {"n2"}, false);
  system.advance(1s);
  CHECK(ready() == servers);
}

TEST_CASE_FIXTURE(three_machines, "readiness: a fault that hits all name servers takes none out") {
  const auto each = [](const names& all, const auto& fault) { std::ranges::for_each(all, fault); };
  const auto frozen = [this](const std::string& name) { freeze(name); };
  const auto killed = [this](const std::string& name) { kill(name); };
  auto expected = servers;
  SUBCASE("a failover") { freeze("a1"); }
  SUBCASE("all replicas are frozen") { each({"a1", "a2", "a3"}, frozen); }
  SUBCASE("all replicas are killed") { each({"a1", "a2", "a3"}, killed); }
  SUBCASE("no master gets a lease") { each({"c1", "c2", "c3"}, frozen); }
  SUBCASE("two machines crash") {
    each({"n1", "c1", "a1", "n2", "c2", "a2"}, killed);
    expected = {"n3"};
  }
  check_always_ready(expected, 15s);
}

TEST_CASE_FIXTURE(three_machines, "readiness: remoting clients are disconnected, and tools are "
                                  "not") {
  std::vector<gateway::client_session> sessions; // as their connections hold them
  const auto connect = [&](const gateway::session_maker& make, remoting::request_code code) {
    const auto socket = system.spawn_probe();
    const auto session =
      inside("n1", [&] { return make(socket.as<gateway::client_connection>(), {}); });
    sessions.push_back(session);
    const auto is_open = std::make_shared<bool>(true);
    session->attach_functor([is_open] { *is_open = false; });
    gateway::client_input input;
    remoting::append_request(input.frames, remoting::header_format::json, code, 1, 0,
                             {{"topic", "a"}});
    system.send(session, std::move(input));
    return std::pair{is_open, socket};
  };
  using enum remoting::request_code;
  const auto direct = simulation::name_server_sessions(system.system(), name_server("n1"));
  const auto proxy = simulation::proxy_sessions(system.system(), name_server("n1"));
  const auto clients = {connect(direct, get_topic_route), connect(proxy, get_topic_route)};
  const auto tool = connect(direct, get_cluster_info);
  for (const auto& one : clients)
    CHECK(*one.first);
  part_first_machine();
  system.advance(3s);
  for (const auto& one : clients)
    CHECK_FALSE(*one.first);
  CHECK(*tool.first);
  for (const auto& make : {direct, proxy}) {
    const auto [is_open, socket] = connect(make, get_topic_route);
    CHECK_FALSE(*is_open);
    CHECK(socket.received<gateway::client_output>().empty()); // no route to the former master
  }
}

TEST_CASE_FIXTURE(three_machines, "readiness: native clients find the new master without a poll") {
  names clients;
  std::vector<simulation::probe> watchers;
  for (const auto* name : {"p", "q", "r", "s", "t", "u", "v", "w"}) {
    add_client(clients.emplace_back(name));
    REQUIRE_FALSE(start(name));
    system.send_from(watchers.emplace_back(system.spawn_probe()), client(name),
                     watch_topic{{"a"}, false});
  }
  system.advance(1s);
  part_first_machine();
  SUBCASE("they still reach the first machine") {}
  SUBCASE("they do not") { cut(clients, {"n1", "a1"}); }
  system.advance(8s);
  for (const auto& one : watchers)
    CHECK(one.last<topic_view>()->addresses.at({"a"}) == master_at("n2"));
  CHECK(master_at("n2") != address("a1"));
}

TEST_CASE_FIXTURE(three_machines,
                  "readiness: silent name servers do not fail a new client's request") {
  freeze("n1");
  freeze("n2");
  for (const auto* name : {"p", "q", "r", "s", "t", "u", "v", "w"}) {
    add_client(name);
    REQUIRE_FALSE(start(name));
    const auto info = system.request<cluster_info>(client(name), get_cluster_info{});
    system.advance(2'500ms);
    REQUIRE(info.done());
    CHECK(info.get());
  }
}

TEST_CASE_FIXTURE(three_machines, "readiness: a new client asks only a name server that is ready") {
  part_first_machine();
  system.advance(8s);
  for (const auto* name : {"p", "q", "r", "s", "t", "u", "v", "w"}) {
    add_client(name);
    REQUIRE_FALSE(start(name));
    auto info = system.await<cluster_info>(client(name), get_cluster_info{}, 100ms);
    REQUIRE(info);
    CHECK(info->brokers.at(0).addresses[0] == master_at("n2"));
  }
}

} // namespace cafmq::readiness_test
