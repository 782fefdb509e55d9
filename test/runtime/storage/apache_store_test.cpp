// apache_users/ holds the databases that Apache RocketMQ 5.5.0 wrote for the super user admin, and
// for the user shop, who may send to the topic orders.

#include <doctest/doctest.h>
#include <filesystem>
#include <fstream>

#include "messages/remoting/access_bodies.hpp"
#include "runtime/storage/apache_store.hpp"
#include "runtime/storage/apache_users.hpp"
#include "runtime/storage/file_directory.hpp"
#include "support/child_process.hpp"
#include "support/places.hpp"

namespace apache_store_test {

using namespace cafmq;
namespace fs = std::filesystem;

struct apache_store {
  apache_store() {
    broker.store.store_path_root_dir = root;
    broker.store.mapped_file_size_commit_log = 4;
  }

  void add(const std::string& name) const {
    const fs::path path = directory / name;
    fs::create_directories(path.parent_path());
    std::ofstream{path} << "data";
  }

  std::string faults() const {
    std::string text;
    for (const auto& found : check_apache_store(broker, setup))
      if (found.weight == finding::severity::fault) text += found.text + "\n";
    return text;
  }

  test::temporary_directory directory;
  std::string root = directory / "store";
  broker_config broker;
  rocketmq::store_setup setup;
};

TEST_CASE("apache_store: formats that we cannot read are refused, unless we have run there") {
  for (const std::string name :
       {"dledger-n0/data/0", "consumequeue/CURRENT", "config/topics/CURRENT", "config/rdb/CURRENT",
        "batchconsumequeue/t/0/0", "compaction/compactionLog/t/0/0"}) {
    const apache_store store;
    store.add("store/commitlog/00000000000000000000");
    store.add("store/rocksdbstore/CURRENT"); // every store of 5.5 has these
    store.add("store/compaction/position-checkpoint");
    CHECK(store.faults() == "");
    store.add("store/" + name);
    CHECK_MESSAGE(store.faults().find("docs/migrating.md") != std::string::npos, name);
    store.add("store/config/storeIdentity.json");
    CHECK(store.faults() == "");
  }
}

TEST_CASE_FIXTURE(apache_store, "apache_store: queues are never opened without their log") {
  add("store/consumequeue/orders/0/00000000000000000000");
  CHECK(faults().find("has no commit log") != std::string::npos);
  add("disk2/00000000000000000000");
  setup.commit_log_directory = directory / "disk2";
  CHECK(faults() == "");
  REQUIRE(prepare_store(broker, setup));
  CHECK(fs::exists(root + "/commitlog/00000000000000000000"));
  add("store/config/storeIdentity.json");
  setup = {};
  CHECK(faults() == "");
  fs::remove_all(directory / "disk2"); // not mounted
  CHECK(faults().find("has no commit log") != std::string::npos);
}

TEST_CASE_FIXTURE(apache_store, "apache_store: another file size is refused with the right one") {
  add("store/commitlog/00000000000000000000");
  broker.store.mapped_file_size_commit_log = 4'096;
  CHECK(faults().ends_with("set mappedFileSizeCommitLog=4\n"));
}

TEST_CASE_FIXTURE(apache_store, "apache_store: a store in use is not prepared") {
  file_directory running{root};
  REQUIRE(running.lock());
  setup.derived_settings = "brokerId=7\n";
  CHECK(code_of(prepare_store(broker, setup).error()) == errc::store_locked);
  CHECK_FALSE(fs::exists(root + "/config"));
}

TEST_CASE_FIXTURE(apache_store, "apache_store: the users of RocketMQ 5 are copied once") {
  fs::create_directories(root);
  fs::copy(std::string{test::folder} + "/runtime/storage/apache_users", root + "/config",
           fs::copy_options::recursive);
  broker.authentication_enabled = true;
  REQUIRE(faults() == "");
  REQUIRE(prepare_store(broker, setup));
  const auto file = root + "/config/users.json";
  CHECK(fs::status(file).permissions() == (fs::perms::owner_read | fs::perms::owner_write));
  const auto copied =
    remoting::read_access_file(file_directory{root}.read_small("config/users.json")->value_or(""));
  REQUIRE(copied);
  CHECK(copied->users.at("admin").is_super);
  const auto& shop = copied->users.at("shop");
  CHECK_FALSE(shop.is_super);
  CHECK(shop.secret == "only-a-test");
  REQUIRE(shop.entries.size() == 1);
  CHECK(shop.entries[0].resource == "Topic:orders");
  CHECK(shop.entries[0].actions == may_publish);

  add("store/config/storeIdentity.json");
  fs::remove(file);
  REQUIRE(prepare_store(broker, setup));
  CHECK_FALSE(fs::exists(file));
}

TEST_CASE("apache_users: denials, prefixes and addresses are kept, and unknown codes refused") {
  const std::map<std::string, std::string> users{
    {"a", R"({"username":"a","password":"hunter2","userStatus":2})"}};
  const auto policy = [](int type) {
    return R"({"policies":[{"policyType":2,"entries":[{"actions":[4],"decision":2,)"
           R"("environment":{"sourceIps":["10.0.0.0/8"]},)"
           R"("resource":{"resourceName":"pay","resourcePattern":3,"resourceType":)"
           + std::to_string(type) + "}}]}]}";
  };
  const auto text = convert_apache_users(users, {{"User:a", policy(5)}, {"User:gone", policy(5)}});
  REQUIRE(text);
  const auto user = remoting::read_access_file(*text)->users.at("a");
  CHECK_FALSE(user.is_enabled);
  REQUIRE(user.entries.size() == 1);
  CHECK(user.entries[0].resource == "Group:pay*");
  CHECK(user.entries[0].sources == "10.0.0.0/8");
  CHECK(user.entries[0].is_default);
  CHECK_FALSE(user.entries[0].allows);
  CHECK_FALSE(convert_apache_users(users, {{"User:a", policy(3)}}));
}

TEST_CASE("apache_store: replicas with different oldest files begin with the same epoch") {
  const apache_store master, slave, controlled;
  master.add("store/commitlog/00000000000000000008");
  slave.add("store/commitlog/00000000000000000004");
  controlled.add("store/commitlog/00000000000000000000");
  const auto epochs = [](const apache_store& store) {
    REQUIRE(prepare_store(store.broker, store.setup));
    return file_directory{store.root}.read_small("epochFileCheckpoint")->value_or("");
  };
  CHECK(epochs(master).ends_with("\n1-0\n"));
  CHECK(epochs(slave) == epochs(master));
  std::ofstream{controlled.root + "/epochFileCheckpoint"} << "1\n0\n7-0\n";
  CHECK(epochs(controlled) == "1\n0\n7-0\n");
}

TEST_CASE_FIXTURE(apache_store, "apache_store: compacted topics are refused by their names") {
  add("store/compaction/compactionLog/prices/0/0");
  CHECK(faults().find("compacted topic prices") != std::string::npos);
}

} // namespace apache_store_test
