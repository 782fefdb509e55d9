#include "config/rocketmq/fake_machine.hpp"

TEST_CASE("tier_keys: Apache's plug-in starts a new tier, and an existing one is refused") {
  cafmq::test::fake_machine machine;
  const std::string plug_in =
    "messageStorePlugIn=org.apache.rocketmq.tieredstore.TieredMessageStore\n";
  const std::string folder = "tieredStoreFilePath=/tier\ntieredStoreFileReservedTime=900";
  CHECK(machine.broker(plug_in + folder).store.tiered_store_file_path == "/tier");
  CHECK(machine.broker(plug_in + folder).store.tiered_store_file_reserved_time.count() == 900);
  CHECK(machine.broker(folder).store.tiered_store_file_path.empty());
  CHECK(machine.broker("tieredStoreFilePath=s3://b").store.tiered_store_file_path == "s3://b");
  CHECK(machine.refuses(plug_in));
  CHECK(machine.refuses("tieredStoreFilePath=gs://b\n" + plug_in));
  CHECK(machine.refuses("tieredStoreFileReservedTime=-1"));
  machine.files["/home/mq/store/config/tieredStoreMetadata.json"] = "{}";
  CHECK(machine.refuses(plug_in + folder));
}
