// The files of config/defaults: each is free of faults, and those of a folder make one cluster.

#include <algorithm>
#include <doctest/doctest.h>
#include <filesystem>
#include <fstream>
#include <map>
#include <set>
#include <sstream>

#include "config/config_reader.hpp"
#include "config/config_show.hpp"
#include "support/places.hpp"

namespace ready_deployments_test {

using namespace cafmq;

namespace {

namespace fs = std::filesystem;

const fs::path ready_folder = fs::path{cafmq::test::folder}.parent_path() / "config" / "defaults";

settings read_ready(const fs::path& file) {
  std::ifstream in{file};
  std::ostringstream text;
  text << in.rdbuf();
  const auto result = read_settings(text.str(), file.filename());
  for (const auto& fault : result.faults)
    FAIL_CHECK(to_line(fault));
  return result.values;
}

/// The nodes of a folder by the names of their files.
std::map<std::string, settings> read_deployment(const std::string& folder) {
  std::map<std::string, settings> nodes;
  for (const auto& entry : fs::directory_iterator{ready_folder / folder})
    nodes.emplace(entry.path().stem(), read_ready(entry.path()));
  return nodes;
}

using roles = std::map<std::string, std::string>;

roles roles_in(const std::string& folder) {
  roles found;
  for (const auto& [name, values] : read_deployment(folder))
    found.emplace(name, roles_text(values));
  return found;
}

std::string address_of(const std::string& host, int port) {
  return host + ":" + std::to_string(port);
}

using addresses = std::vector<std::string>;

/// What all nodes of a cluster must agree on.
struct meeting_points {
  addresses name_servers;
  addresses controllers;

  explicit meeting_points(const std::map<std::string, settings>& nodes) {
    for (const auto& [name, values] : nodes) {
      const auto& server = values.name_server;
      const auto& controller = values.controller;
      if (values.has("namesrv"))
        name_servers.push_back(address_of(server.bind_address, server.listen_port));
      if (values.has("controller"))
        controllers.push_back(address_of(controller.bind_address, controller.listen_port));
    }
  }
};

/// Whether nobody has taken it before.
bool takes(std::set<std::string>& taken, const std::string& what) {
  return taken.insert(what).second;
}

} // namespace

TEST_CASE("ready deployments: each folder runs what its name says") {
  CHECK(roles_text(read_ready(ready_folder / "standalone.json"))
        == "name server, master of broker-a");
  CHECK(roles_in("single-master")
        == roles{{"name-server", "name server"}, {"broker-a", "master of broker-a"}});
  CHECK(roles_in("multi-master")
        == roles{{"name-server-1", "name server"},
                 {"name-server-2", "name server"},
                 {"broker-a", "master of broker-a"},
                 {"broker-b", "master of broker-b"}});
  for (const char* folder : {"multi-master-multi-slave-async", "multi-master-multi-slave-sync"})
    CHECK(roles_in(folder)
          == roles{{"name-server-1", "name server"},
                   {"name-server-2", "name server"},
                   {"broker-a", "master of broker-a"},
                   {"broker-a-slave", "slave 1 of broker-a"},
                   {"broker-b", "master of broker-b"},
                   {"broker-b-slave", "slave 1 of broker-b"}});
  CHECK(roles_in("auto-failover")
        == roles{{"name-server-1", "name server, controller 1"},
                 {"name-server-2", "name server, controller 2"},
                 {"name-server-3", "name server, controller 3"},
                 {"broker-a-1", "replica 1 of broker-a"},
                 {"broker-a-2", "replica 2 of broker-a"},
                 {"broker-b-1", "replica 1 of broker-b"},
                 {"broker-b-2", "replica 2 of broker-b"}});
  CHECK(roles_in("three-replicas").size() == 6);
}

TEST_CASE(
  "ready deployments: the nodes of a folder find one another, and none is in another's way") {
  for (const auto& entry : fs::directory_iterator{ready_folder}) {
    if (!entry.is_directory()) continue;
    CAPTURE(entry.path().string());
    const auto nodes = read_deployment(entry.path().filename());
    const meeting_points meet{nodes};
    std::set<std::string> taken;
    for (const auto& node : nodes) {
      CAPTURE(node.first);
      const auto& values = node.second;
      const auto& controller = values.controller;
      const auto& broker = values.broker;
      if (values.has("namesrv"))
        CHECK(takes(taken, std::to_string(values.name_server.listen_port)));
      if (values.has("controller")) {
        CHECK(takes(taken, std::to_string(controller.listen_port)));
        CHECK(takes(taken, controller.controller_store_path));
        CHECK(controller.controller_peers == meet.controllers);
      }
      if (!values.has("broker")) continue;
      CHECK(takes(taken, std::to_string(broker.listen_port)));
      CHECK(takes(taken, broker.store.store_path_root_dir));
      CHECK(takes(taken, broker.broker_name + " " + std::to_string(broker.broker_id)));
      CHECK(broker.namesrv_addr == meet.name_servers);
      CHECK(broker.controller_addr == meet.controllers);
    }
  }
}

TEST_CASE("ready deployments: the two with slaves differ in when a send is answered") {
  const auto role_in = [](const char* folder) {
    return read_ready(ready_folder / folder / "broker-a.json").broker.broker_role;
  };
  CHECK(role_in("multi-master-multi-slave-async") == broker_role_type::async_master);
  CHECK(role_in("multi-master-multi-slave-sync") == broker_role_type::sync_master);
}

} // namespace ready_deployments_test
