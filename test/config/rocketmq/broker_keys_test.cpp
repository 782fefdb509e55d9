#include "config/rocketmq/fake_machine.hpp"

namespace broker_keys_test {

using namespace cafmq;
using test::fake_machine;

using addresses = std::vector<std::string>;

constexpr const char* controller_mode =
  "enableControllerMode=true\ncontrollerAddr=10.0.0.1:9878\nbrokerId=-1\nbrokerRole=SLAVE\n";

TEST_CASE("broker_keys: name servers come from -n, the file, a -D option or the variable") {
  fake_machine machine;
  CHECK(machine.broker("namesrvAddr=").namesrv_addr == addresses{"10.0.0.1:9876"});
  machine.around.variables["JAVA_OPT"] = "-Drocketmq.namesrv.addr=b:1";
  CHECK(machine.broker("").namesrv_addr == addresses{"b:1"});
  CHECK(machine.broker("namesrvAddr=c:1; fd00::1:9876;").namesrv_addr
        == addresses{"c:1", "[fd00::1]:9876"});
  machine.around.name_servers = "d:1";
  CHECK(machine.broker("namesrvAddr=c:1").namesrv_addr == addresses{"d:1"});
  machine.around = {};
  CHECK(machine.faults("").find("NAMESRV_ADDR") != std::string::npos);
}

TEST_CASE("broker_keys: brokerIP1 may be a name, an IPv6 address or loopback") {
  const auto named = fake_machine{}.broker("brokerIP1=mq.example.com");
  CHECK(named.advertised_host == "mq.example.com");
  CHECK(named.broker_ip1 == "10.9.9.9");
  const auto six = fake_machine{}.broker("brokerIP1=fd00::7");
  CHECK(six.advertised_host == "[fd00::7]");
  CHECK(six.bind_address == "::");
  CHECK(fake_machine{}.broker("brokerIP1=127.0.0.1").bind_address == "0.0.0.0");
  CHECK(fake_machine{}.refuses("brokerIP1={public IP}"));
}

TEST_CASE("broker_keys: the name is that of the host, and stays when the host changes") {
  fake_machine machine;
  const auto first = machine.read("");
  CHECK(first.read.values.broker.broker_name == "mq-1");
  machine.add_store("/home/mq/store", true);
  CHECK(machine.broker("").broker_name == "broker-a"); // the store of an earlier release
  machine.files["/home/mq/store/config/derived.properties"] = first.store.derived_settings;
  machine.around.host_name = "mq-2";
  CHECK(machine.broker("").broker_name == "mq-1");
}

TEST_CASE("broker_keys: a master has the id 0, whatever the file says") {
  CHECK(fake_machine{}.broker("brokerId=1").broker_id == 0);
  CHECK(fake_machine{}.refuses("brokerId=0\nbrokerRole=SLAVE"));
}

TEST_CASE("broker_keys: in controller mode each replica gets an id of its own, and keeps it") {
  fake_machine machine;
  const std::string text = controller_mode;
  const auto first = machine.read(text);
  const auto id = first.read.values.broker.broker_id;
  CHECK(id > 0);
  CHECK(machine.broker(text + "listenPort=10921").broker_id != id);
  machine.files["/home/mq/store/brokerIdentity"] = "DefaultCluster#broker-a#2";
  CHECK(machine.broker(text).broker_id == 2);
  machine.files = {{"/home/mq/store/config/derived.properties", first.store.derived_settings}};
  CHECK(machine.broker(text + "listenPort=10921").broker_id == id);
}

TEST_CASE("broker_keys: controllerAddr alone does not turn an Apache master into a replica") {
  CHECK(fake_machine{}.broker("controllerAddr=c:1").controller_addr.empty());
  CHECK(fake_machine{}.broker("controllerAddr=c:1\nbrokerId=2").controller_addr.size() == 1);
}

TEST_CASE("broker_keys: a send waits for at least as many replicas as with Apache") {
  const fake_machine machine;
  const std::string text = controller_mode;
  CHECK(machine.broker(text).replicas_min() == 2);
  CHECK(machine.broker(text + "brokerRole=SLAVE").replicas_min() == 2);
  CHECK_FALSE(machine.broker(text + "brokerRole=ASYNC_MASTER").is_synchronous());
  CHECK(machine.broker(text + "minInSyncReplicas=1").replicas_min() == 1);
  CHECK(machine.broker("brokerRole=SYNC_MASTER").replicas_min() == 2);
  CHECK(machine.read("brokerRole=SYNC_MASTER").notes.size() == 1);
  CHECK(machine.broker("").store.flush_disk == flush_disk_type::sync_flush);
  CHECK(machine.broker("flushDiskType=").store.flush_disk == flush_disk_type::sync_flush);
  CHECK(machine.broker("flushDiskType=ASYNC_FLUSH").store.flush_disk
        == flush_disk_type::async_flush);
  CHECK(machine.broker(text + "allAckInSyncStateSet=true").broker_role
        == broker_role_type::sync_master);
  CHECK(machine.broker(text + "inSyncReplicas=2").min_in_sync_replicas == 2);
  CHECK(machine.broker("brokerRole=SYNC_MASTER\ninSyncReplicas=3").min_in_sync_replicas == 3);
  const std::string adapting = "\nbrokerRole=SYNC_MASTER\nenableAutoInSyncReplicas=true";
  CHECK(machine.broker("inSyncReplicas=2" + adapting).min_in_sync_replicas == 1);
  CHECK(machine.refuses("inSyncReplicas=3" + adapting));
  CHECK(machine.broker("asyncLearner=true\n" + text).async_learner);
  CHECK(machine.broker("minInSyncReplicas=2").min_in_sync_replicas == 1);
}

TEST_CASE("broker_keys: the file of a broker container says how to start its brokers") {
  CHECK(fake_machine{}
          .faults("brokerConfigPaths=/a.conf:/b.conf")
          .ends_with("each of /a.conf, /b.conf"));
}

TEST_CASE("broker_keys: the zone comes from where Apache takes it") {
  fake_machine machine;
  CHECK(machine.broker("").zone_name.empty());
  machine.around.variables["ROCKETMQ_ZONE"] = "north";
  CHECK(machine.broker("").zone_name == "north");
  machine.around.variables["JAVA_OPT_EXT"] = "-Drocketmq.zone=south";
  CHECK(machine.broker("").zone_name == "south");
}

} // namespace broker_keys_test
