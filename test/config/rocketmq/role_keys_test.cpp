#include "config/rocketmq/fake_machine.hpp"

namespace role_keys_test {

using namespace cafmq;
using test::fake_machine;

std::string role_for(const std::string& name, const std::string& text) {
  const auto found = fake_machine{.name = name}.read(text).read;
  if (to_lines(found.faults).find("--role") != std::string::npos) return "asks";
  for (const char* section : {"broker", "namesrv", "controller"})
    if (found.values.has(section)) return section;
  return "none";
}

TEST_CASE("role_keys: the keys show the role, or else the name of the file") {
  CHECK(role_for("a.conf", "brokerIP1=10.0.0.7") == "broker");
  CHECK(role_for("a.conf", "deleteWhen=04") == "broker");
  CHECK(role_for("a.conf", "brokerName=a\nkvConfigPath=/x") == "broker");
  CHECK(role_for("a.conf", "supportActingMaster=true") == "namesrv");
  CHECK(role_for("a.conf", "listenPort=9876") == "namesrv");
  CHECK(role_for("a.conf", "controllerDLegerSelfId=n0") == "controller");
  CHECK(role_for("namesrv/broker.conf", "listenPort=9876") == "broker");
  CHECK(role_for("broker/namesrv.properties", "") == "namesrv");
}

TEST_CASE("role_keys: in doubt the user names it") {
  CHECK(role_for("a.conf", "listenPort=12000") == "asks");
  CHECK(role_for("a.conf", "deleteWhen=04\nkvConfigPath=/x") == "asks");
  CHECK(role_for("namesrv.conf", "brokerName=a") == "asks");
  fake_machine machine;
  machine.around.named_role = rocketmq::role::name_server;
  CHECK(machine.values("brokerName=a").has("namesrv"));
}

} // namespace role_keys_test
