#include "config/rocketmq/fake_machine.hpp"

namespace store_keys_test {

using namespace cafmq;
using test::fake_machine;

std::string root_of(const fake_machine& machine, const std::string& text = "") {
  return machine.broker(text).store.store_path_root_dir;
}

TEST_CASE("store_keys: the store is in Java's home directory by default") {
  fake_machine machine;
  CHECK(root_of(machine) == "/home/mq/store");
  machine.around.variables["JAVA_OPT_EXT"] = "-Xmx1g -Duser.home=/opt";
  CHECK(root_of(machine) == "/opt/store");
  CHECK(machine.refuses("storePathRootDir="));
}

TEST_CASE("store_keys: the ./store of an earlier release is kept, and two stores need a choice") {
  fake_machine machine;
  machine.add_store("/run/store", true);
  CHECK(root_of(machine) == "store");
  machine.add_store("/home/mq/store", false);
  CHECK(machine.faults("").find("holds a store, too") != std::string::npos);
  machine.overrides = {"storePathRootDir=/home/mq/store"};
  CHECK(root_of(machine) == "/home/mq/store");
}

TEST_CASE("store_keys: a ./store that CafMQ did not make is not taken unasked") {
  fake_machine machine;
  machine.add_store("/run/store", false);
  CHECK(machine.faults("").find("--set storePathRootDir") != std::string::npos);
  machine.around.variables["HOME"] = "/run";
  CHECK(root_of(machine) == "/run/store");
}

TEST_CASE("store_keys: a path in UTF-8 leads where it led before") {
  fake_machine machine;
  CHECK(root_of(machine, "storePathRootDir=/ö") == "/Ã¶");
  machine.add_store("/ö", true);
  CHECK(root_of(machine, "storePathRootDir=/ö") == "/ö");
}

TEST_CASE("store_keys: a commit log elsewhere is linked, unless the store has another one") {
  fake_machine machine;
  const std::string text = "storePathCommitLog=/disk2/log";
  CHECK(machine.read(text).store.commit_log_directory == "/disk2/log");
  CHECK(
    machine.read("storePathCommitLog=/home/mq/store/commitlog").store.commit_log_directory.empty());
  machine.add_store("/home/mq/store", false);
  CHECK(machine.refuses(text));
  machine.add_store("/home/mq/store", true); // an earlier release ignored the key
  CHECK(machine.faults(text) == "");
  CHECK(machine.read(text).store.commit_log_directory.empty());
  machine.files["/disk2/log/00000000000000000000"] = "";
  CHECK(machine.refuses(text));
}

TEST_CASE("store_keys: formats that we cannot read stop the start") {
  for (const char* line :
       {"enableDLegerCommitLog=true", "storeType=defaultRocksDB", "configManagerVersion=v2",
        "popConsumerKVServiceEnable=true", "timerRocksDBEnable=TRUE", "transRocksDBEnable=true",
        "messageStorePlugIn=a.TieredMessageStore", "storePathCommitLog=/a,/b",
        "readOnlyCommitLogStorePaths=/old"})
    CHECK_MESSAGE(fake_machine{}.refuses(line), line);
  CHECK(fake_machine{}.faults("enableDLegerCommitLog=false\nstoreType=default\nmessageStorePlugIn=")
        == "");
}

TEST_CASE("store_keys: disk ratios and file sizes work as with Apache") {
  const auto store = fake_machine{}
                       .broker("diskMaxUsedSpaceRatio=88\ndiskSpaceWarningLevelRatio=98\n"
                               "mappedFileSizeConsumeQueue=1001\ndeleteWhen=4;16;")
                       .store;
  CHECK(store.disk_max_used_space_ratio == 85);
  CHECK(store.disk_space_clean_forcibly_ratio == 85);
  CHECK(store.disk_space_warning_level_ratio == 90);
  CHECK(store.mapped_file_size_consume_queue == 1'020);
  CHECK(store.delete_when == "4;16");
}

TEST_CASE("store_keys: light queues are served, but Apache's offsets in them are not imported") {
  fake_machine machine;
  const auto store = machine.broker("enableLmq = true\nenableMultiDispatch = true").store;
  CHECK((store.enable_lmq && store.enable_multi_dispatch));
  machine.files["/home/mq/store/config/lmqConsumerOffset.json"] = "{}";
  CHECK(machine.refuses("enableLmq=true"));
}

} // namespace store_keys_test
