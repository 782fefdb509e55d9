#include <doctest/doctest.h>

#include "config/config_check.hpp"
#include "config/config_reader.hpp"
#include "config/config_show.hpp"
#include "config/replication_check.hpp"

namespace replication_check_test {

using namespace cafmq;

namespace {

std::vector<std::string> faults_of(const std::string& text) {
  std::vector<std::string> lines;
  for (const auto& fault : read_settings(text, "n.json").faults)
    lines.push_back(fault.path + ": " + fault.sentence);
  return lines;
}

std::vector<std::string> faults_of_broker(const std::string& keys) {
  return faults_of(R"({"namesrv": {}, "broker": {)" + keys + "}}");
}

std::vector<std::string> faults_of_controller(const std::string& keys) {
  return faults_of(R"({"controller": {)" + keys + "}}");
}

using lines = std::vector<std::string>;

const std::string three_peers = R"("controllerPeers": "10.0.0.1:9878;10.0.0.2:9878;10.0.0.3:9878")";

} // namespace

TEST_CASE(
  "replication_check: without controllers the id 0 is the master, and all others are slaves") {
  CHECK(faults_of_broker(R"("brokerId": 0)").empty());
  CHECK(faults_of_broker(R"("brokerId": 0, "brokerRole": "SYNC_MASTER")").empty());
  CHECK(faults_of_broker(R"("brokerId": 1, "brokerRole": "SLAVE")").empty());
  CHECK(faults_of_broker(R"("brokerId": 0, "brokerRole": "SLAVE")")
        == lines{"broker.brokerId: is 0, which is the master's, but broker.brokerRole is SLAVE; "
                 "give each slave its own id from 1 up"});
  CHECK(faults_of_broker(R"("brokerId": 2, "brokerRole": "SYNC_MASTER")")
        == lines{"broker.brokerRole: must be SLAVE, because broker.brokerId is 2; only 0 is a "
                 "master without controllerAddr"});
}

TEST_CASE("replication_check: with controllers nobody is the master or a slave by configuration") {
  const std::string controllers = R"("controllerAddr": "c:9878", )";
  CHECK(faults_of_broker(controllers + R"("brokerId": 1)").empty());
  CHECK(faults_of_broker(controllers + R"("brokerId": 2, "brokerRole": "SYNC_MASTER")").empty());
  CHECK(faults_of_broker(controllers + R"("brokerId": 0)")
        == lines{"broker.brokerId: is 0, but with controllerAddr each replica of broker-a needs "
                 "its own id from 1 up, regardless of its role"});
  CHECK(faults_of_broker(controllers + R"("brokerId": 1, "brokerRole": "SLAVE")")
        == lines{"broker.brokerRole: is SLAVE, but with controllerAddr the controllers assign the "
                 "roles; write SYNC_MASTER or ASYNC_MASTER for all replicas"});
}

TEST_CASE("replication_check: a heartbeat that is rarer than the limit of silence is refused") {
  CHECK(faults_of_broker(R"("haSendHeartbeatInterval": 3000, "haHousekeepingInterval": 2000)")
        == lines{"broker.haSendHeartbeatInterval: is 3000, but must not exceed "
                 "broker.haHousekeepingInterval (2000)"});
}

TEST_CASE(
  "replication_check: one controller needs no list, three need the same list and their place") {
  CHECK(faults_of_controller("").empty());
  CHECK(faults_of_controller(R"("controllerId": 2)")
        == lines{"controller.controllerId: is 2, but controller.controllerPeers names none"});
  CHECK(faults_of_controller(three_peers + R"(, "controllerId": 3)").empty());
  CHECK(faults_of_controller(three_peers + R"(, "controllerId": 4)")
        == lines{"controller.controllerId: is 4, but controller.controllerPeers names 3 "
                 "controllers"});
  CHECK(faults_of_controller(R"("controllerPeers": "10.0.0.1:9878", "controllerId": 2)")
        == lines{"controller.controllerId: is 2, but controller.controllerPeers names one "
                 "controller"});
}

TEST_CASE("replication_check: a copied file with another controller's id is refused") {
  const std::string peers = R"("controllerPeers": "127.0.0.1:1001;127.0.0.1:1002;127.0.0.1:1003")";
  CHECK(faults_of_controller(peers + R"(, "controllerId": 2, "listenPort": 1002)").empty());
  CHECK(faults_of_controller(peers + R"(, "controllerId": 2, "listenPort": 0)").empty());
  CHECK(faults_of_controller(peers + R"(, "controllerId": 1, "listenPort": 1002)")
        == lines{"controller.controllerId: is 1, which is 127.0.0.1:1001 in "
                 "controller.controllerPeers, but controller.listenPort is 1002"});
}

TEST_CASE("replication_check: an even number of controllers, and one that is named twice") {
  CHECK(faults_of_controller(R"("controllerPeers": "a:9878;b:9878")")
        == lines{"controller.controllerPeers: names 2 controllers; use 1, 3 or 5: a majority must "
                 "run, so an even number tolerates no more failures than one fewer"});
  CHECK(faults_of_controller(R"("controllerPeers": "a:9878;b:9878;a:9878")")
        == lines{"controller.controllerPeers: names a:9878 twice"});
}

TEST_CASE("replication_check: controllers for other machines are not named by loopback addresses") {
  const auto faults_with = [](const std::string& peers, const std::string& bind_address) {
    return faults_of(R"({"node": {"trustedNetwork": true}, "controller": {"controllerPeers": ")"
                     + peers + R"(", "bindAddress": ")" + bind_address + R"("}})");
  };
  CHECK(faults_with("10.0.0.1:9878;10.0.0.2:9878;10.0.0.3:9878", "0.0.0.0").empty());
  CHECK(faults_with("127.0.0.1:9878", "0.0.0.0").empty());
  CHECK(faults_with("127.0.0.1:9878;127.0.0.1:9879;127.0.0.1:9880", "127.0.0.1").empty());
  CHECK(faults_with("127.0.0.1:9878;10.0.0.2:9878;10.0.0.3:9878", "0.0.0.0").size() == 1);
}

TEST_CASE("replication_check: the times of controllers leave room for a late heartbeat, and for an "
          "election") {
  CHECK(faults_of_controller(R"("heartbeatInterval": 250)").empty());
  CHECK(
    faults_of_controller(R"("heartbeatInterval": 251)")
    == lines{"controller.heartbeatInterval: is 251, but must be at most half of "
             "controller.electionTimeout (500), or else one late heartbeat starts an election"});
  CHECK(faults_of_controller(R"("masterLease": 1000)").empty());
  CHECK(faults_of_controller(R"("masterLease": 999)")
        == lines{
          "controller.masterLease: is 999, but must be at least twice controller.electionTimeout "
          "(500), or else all masters pause whenever the controller leader fails"});
}

TEST_CASE("config_check: the roles of a node have different ports") {
  CHECK(
    faults_of(R"({"namesrv": {"listenPort": 9878}, "controller": {}})")
    == lines{"controller.listenPort: is also the port of namesrv.listenPort (9878); one of them "
             "must differ"});
  CHECK(
    faults_of(R"({"namesrv": {}, "controller": {"listenPort": 10911}, "broker": {}})")
    == lines{"broker.listenPort: is also the port of controller.listenPort (10911); one of them "
             "must differ"});
  CHECK(faults_of(R"({"namesrv": {"listenPort": 0}, "controller": {"listenPort": 0}})").empty());
}

TEST_CASE("config_check: a controller that other machines can reach needs a trusted network") {
  const auto faults = faults_of_controller(R"("bindAddress": "10.0.0.1")");
  REQUIRE(faults.size() == 1);
  CHECK(
    faults[0].starts_with("controller.bindAddress: is 10.0.0.1, so other machines can connect"));
}

TEST_CASE("config_check: a program's own controller is checked like a file") {
  node_config node;
  node.controller.emplace();
  CHECK(check(node).empty());
  node.controller->controller_id = 2;
  REQUIRE(check(node).size() == 1);
  CHECK(check(node)[0].path == "controller.controllerId");
}

TEST_CASE("config_show: the roles of a node in words") {
  const auto roles = [](const std::string& text) {
    return roles_text(read_settings(text, "n.json").values);
  };
  CHECK(roles("{}").empty());
  CHECK(roles(R"({"namesrv": {}, "controller": {}, "broker": {}})")
        == "name server, controller 1, master of broker-a");
  CHECK(roles(R"({"broker": {"brokerId": 2, "brokerRole": "SLAVE"}})") == "slave 2 of broker-a");
  CHECK(roles(R"({"broker": {"brokerId": 2, "controllerAddr": "c:1"}})")
        == "replica 2 of broker-a");
}

} // namespace replication_check_test
