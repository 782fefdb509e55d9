#include "config/rocketmq/fake_machine.hpp"

namespace controller_keys_test {

using namespace cafmq;
using test::fake_machine;

TEST_CASE("controller_keys: DLedger's peers give the list, the id and the port") {
  const auto values = fake_machine{.name = "n1.conf"}.values(
    "controllerDLegerPeers=n2-mq-c:9858;n0-mq-a:9878;n1-mq-b:9868\ncontrollerDLegerSelfId=n1");
  CHECK_FALSE(values.has("namesrv"));
  const auto& controller = values.controller;
  CHECK(controller.controller_peers
        == std::vector<std::string>{"mq-a:9878", "mq-b:9868", "mq-c:9858"});
  CHECK(controller.controller_id == 2);
  CHECK(controller.listen_port == 9868);
  CHECK(controller.bind_address == "0.0.0.0");
  CHECK(controller.controller_store_path == "/home/mq/DLedgerController/cafmq-2");
}

TEST_CASE("controller_keys: jRaft's controllers listen at their RPC addresses") {
  const auto controller =
    fake_machine{.name = "c.conf"}
      .values("controllerType=jRaft\njRaftServerId=b:9880\njRaftInitConf=a:9880,b:9880,c:9880\n"
              "jRaftControllerRPCAddr=a:9770,b:9771,c:9772\ncontrollerStorePath=/data")
      .controller;
  CHECK(controller.listen_port == 9771);
  CHECK(controller.controller_store_path == "/data/cafmq-2");
}

TEST_CASE("controller_keys: a name server runs a controller only if its file enables that") {
  const fake_machine machine{.name = "namesrv.conf"};
  const std::string text =
    "listenPort=9886\ncontrollerDLegerSelfId=n0\n"
    "controllerDLegerPeers=n0-127.0.0.1:9878;n1-127.0.0.1:9868;n2-127.0.0.1:9858\n";
  const auto both = machine.values(text + "enableControllerInNamesrv=true");
  CHECK(both.name_server.listen_port == 9886);
  CHECK(both.controller.listen_port == 9878);
  CHECK(both.controller.bind_address == "127.0.0.1");
  CHECK_FALSE(machine.values(text + "enableControllerInNamesrv=false").has("controller"));
}

TEST_CASE("controller_keys: a controller must be one of its peers") {
  CHECK(fake_machine{.name = "c.conf"}.refuses(
    "controllerDLegerSelfId=n1\ncontrollerDLegerPeers=n0-a:1"));
}

} // namespace controller_keys_test
