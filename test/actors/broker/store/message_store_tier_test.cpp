#include <doctest/doctest.h>
#include <random>

#include "actors/broker/store/log/truncated_records.hpp"
#include "actors/broker/store/tier/catalog_records.hpp"
#include "actors/broker/store/tier/range_builder.hpp"
#include "actors/broker/store/tier/tier_catalog.hpp"
#include "actors/broker/store/tier/tier_expiry.hpp"
#include "actors/broker/store/tier/tier_rebuild.hpp"
#include "actors/broker/store/tier/tier_tools.hpp"
#include "actors/broker/store/tier/tier_uploader.hpp"
#include "support/tier_stage.hpp"

namespace message_store_tier_test {

using namespace cafmq;
using namespace cafmq::test;
using texts = std::vector<std::string>;

bool has_all_of(const memory_objects& bucket, const std::map<std::string, byte_block>& former) {
  return std::ranges::all_of(former,
                             [&](const auto& one) { return bucket.objects.contains(one.first); });
}

TEST_CASE_FIXTURE(tier_stage, "tier: no segment goes before its upload is verified and confirmed") {
  upload();
  put_numbered(0, 60);
  config.clean_file_forcibly_enable = true;
  store->use_settings(config);
  SUBCASE("outage") {
    bucket->fails = [] { return true; };
  }
  SUBCASE("other bytes") {
    bucket->on_write = [](const byte_block& sent) {
      return byte_block{byte_block::bytes(sent.size())};
    };
  }
  SUBCASE("no replica has the catalog") { store->hold_back(true); }
  directory.now.used_percent = 93;
  now += 4 * day_ms;
  upload();
  delete_segments();
  CHECK(store->begin().value == 0);
  CHECK(store->tier().pending_bytes > 0);
  REQUIRE(store->refusal());

  bucket->fails = memory_objects{}.fails;
  bucket->on_write = memory_objects{}.on_write;
  store->confirm(store->end());
  store->hold_back(false);
  upload();
  delete_segments();
  CHECK(store->begin().value > 0);
  CHECK(store->tier().problem.empty());
  CHECK(store->tier().bytes == catalog().bytes());
  CHECK(store->tier().objects == catalog().objects());
  CHECK(replay() == numbered(0, 60));
  const local_queue queue{{"orders"}, {0}};
  CHECK(store->view()->offsets(queue).min.value == 0);
  CHECK(store->view()->search(queue, earliest_local_time, time_boundary::lower).value > 0);
}

TEST_CASE_FIXTURE(tier_stage,
                  "tier: a filling disk deletes young segments, and keeps what is pending") {
  put_numbered(0, 40, "usual");
  put_timer("late", now + day_ms);
  commit("billing", "usual", 1);
  groups.back().popped = {{{{"usual"}, {0}}, 1, 1, {4}, {{{1}, 1}, {{3}, 1}}}};
  directory.now.used_percent = 80;
  age_out(0);
  bucket->fails = [] { return true; };
  CHECK(all(timer_topic) == texts{"late"});
  CHECK(pull("usual", 1)->next.value == 2);
  CHECK(code_of(pull("usual", 2).error()) == errc::service_not_available);
  bucket->fails = [] { return false; };
  CHECK(replay("usual") == numbered(0, 40));
  CHECK(dropped.empty());
}

TEST_CASE_FIXTURE(tier_stage, "tier: retained messages move there when it is turned on") {
  config.tiered_store_file_path.clear();
  restart();
  put_numbered(0, 100);
  age_out();
  CHECK(store->retained_bytes() > 10'000);
  config.tiered_store_file_path = "bucket";
  restart();
  settle();
  CHECK(store->retained_bytes() < 1'000);
  CHECK(replay() == numbered(0, 100));

  config.tiered_store_file_path.clear();
  bucket = nullptr;
  restart();
  CHECK(code_of(pull("orders", 0).error()) == errc::service_not_available);
  CHECK_FALSE(store->tier().problem.empty());
}

TEST_CASE_FIXTURE(tier_stage, "tier: reads find their messages while the segment is deleted") {
  put_numbered(0, 2);
  const search_offset third{{"orders"}, {0}, now += 1'000};
  put_numbered(2, 50);
  fill();
  upload();
  // The queue's index follows a moment later.
  REQUIRE(std::const_pointer_cast<store_contents>(store->contents())->log.remove_oldest(1));
  CHECK(pull("orders", 0)->status == pull_status::found);
  const auto search = [&](tier_access& tier) { return store->view()->search(third, tier); };
  CHECK(*across_tier<queue_offset>(search) == queue_offset{2});
  CHECK(replay() == numbered(0, 50));
}

TEST_CASE_FIXTURE(tier_stage, "tier: messages expire with their objects, but not an open pop") {
  put_numbered(0, 50);
  age_out(200 * day_ms);
  upload();
  fill();
  upload();
  put_numbered(50, 100);
  age_out(200 * day_ms);
  commit("billing", "orders", 7);
  groups.back().popped = {{{{"orders"}, {0}}, 1, 1, {8}, {{{7}, 1}}}};
  settle();
  CHECK(pull("orders", 7)->count > 0);
  commit("billing", "orders", 8);
  settle();
  CHECK(replay() == numbered(50, 100));
  CHECK(pull("orders", 7)->status == pull_status::offset_illegal);
  REQUIRE(dropped.size() == 1);
  CHECK(dropped[0].messages == 42);
  now += 200 * day_ms;
  settle();
  CHECK(replay().empty());
  CHECK(bucket->objects.size() == 2); // the last catalogs
}

TEST_CASE_FIXTURE(tier_stage,
                  "tier: a copy of a store, and a master without a lease, delete nothing") {
  put_numbered(0, 50);
  age_out();
  SUBCASE("another directory") { directory.serial_number = "copy"; }
  SUBCASE("a restore") { config.restored_at_ms = now; }
  SUBCASE("no lease") { has_lease = false; }
  SUBCASE("a snapshot of the disk") {
    const auto snapshot = directory.copy_files();
    put_numbered(50, 100);
    age_out();
    for (const auto& [path, file] : directory.copy_files())
      directory.erase(path);
    for (const auto& [path, file] : snapshot)
      directory.put(path, file);
  }
  const auto former = bucket->objects;
  restart();
  upload();
  CHECK(replay() == numbered(0, 50));
  REQUIRE(store->remove_topic({"orders"}));
  restart();
  now += 4 * day_ms;
  settle();
  CHECK(has_all_of(*bucket, former));
  has_lease = true;
  grant_predecessors();
  settle();
  CHECK(bucket->objects.size() == 2);
}

TEST_CASE_FIXTURE(tier_stage, "tier: corrupt catalogs are restored from the bucket") {
  put_numbered(0, 50);
  age_out();
  put("orders", "body 50");
  flush(true);
  for (queue_offset offset; offset < store->view()->max(catalog_queue()); offset = offset + 1)
    if (const auto record = store->view()->read_body(catalog_queue(), offset)) {
      const auto at = record->first.value;
      directory.flip_bit("commitlog/" + segment_name(at / 4096 * 4096), at % 4096 + 100, 0);
    }
  restart();
  REQUIRE(catalog().sequence == 0);
  CHECK(code_of(pull("orders", 0).error()) == errc::service_not_available);
  upload();
  CHECK(replay() == numbered(0, 51));
  settle();
  CHECK(replay() == numbered(0, 51));
}

TEST_CASE_FIXTURE(tier_stage, "tier: a corrupt record waits for its repair, and is then reported") {
  const auto at = put_numbered(0, 50)[5].first_position.value;
  directory.flip_bit("commitlog/" + segment_name(0), at + 90, 0);
  upload();
  CHECK(catalog().ranges.empty());
  now += 61'000;
  age_out();
  CHECK(pull("orders", 5)->damaged == std::vector<queue_offset>{{5}});
  CHECK(replay().size() == 49);
  CHECK(verify_tier(*bucket, catalog())->problems.size() == 1);
}

TEST_CASE_FIXTURE(tier_stage, "tier: a new replica copies only the log, and continues as master") {
  put_numbered(0, 100);
  age_out();
  tier_stage slave;
  slave.now = now;
  slave.bucket = bucket;
  slave.restart();
  slave.copy_retained_from(*store);
  slave.delete_segments();
  CHECK(code_of(slave.pull("orders", 0).error()) == errc::service_not_available);
  slave.copy_log_from(*store);
  CHECK(slave.store->retained_bytes() == 0);
  CHECK(slave.replay() == numbered(0, 100));
  slave.restart();
  slave.put_numbered(100, 150);
  slave.age_out();
  CHECK(slave.replay() == numbered(0, 150));
  CHECK(slave.catalog().lineages == catalog().lineages);
}

TEST_CASE_FIXTURE(tier_stage,
                  "tier: a former master sets aside only what its successor never had") {
  put_numbered(0, 100);
  auto common = store->end();
  put("orders", "body 100");
  auto expected = numbered(100, 101);
  SUBCASE("the successor has deleted the common part") { REQUIRE(common.value < 40'960); }
  SUBCASE("an unrelated log") {
    common = {-1};
    expected = numbered(0, 101);
  }
  REQUIRE(store->begin_copy({common, 0, 0, store->extent().epochs, true, {40'960}, {}, {}}));
  texts kept;
  for (const auto& [path, file] : directory.copy_files())
    if (path.starts_with(truncated_folder))
      for_each_truncated(file.bytes, [&](const record_view& one) { kept.emplace_back(one.body); });
  CHECK(kept == expected);
}

TEST_CASE_FIXTURE(
  tier_stage,
  "tier: a replica that starts with a full disk frees it once its catalog is confirmed") {
  REQUIRE(store->set_acknowledges_all(false));
  put_numbered(0, 100);
  upload();
  directory.now.used_percent = 99;
  open();
  connect();
  watch();
  delete_segments();
  CHECK(store->begin().value == 0);
  store->confirm(store->end());
  delete_segments();
  watch();
  delete_segments();
  CHECK(store->begin().value > 0);
}

TEST_CASE_FIXTURE(tier_stage, "tier: a store is rebuilt from the bucket") {
  metadata = {save_offsets{{"billing"}, {{{{"orders"}, {0}}, {120}, {}}}}};
  put_numbered(0, 100);
  age_out();
  CHECK(*stored_catalog(directory, config) == catalog());
  const auto saved = list_catalogs(*bucket)->intact.at(0);
  CHECK_FALSE(rebuild_store(directory, config, saved, now));
  for (const auto& [path, file] : directory.copy_files())
    directory.erase(path);
  REQUIRE(rebuild_store(directory, config, saved, now));
  restart();
  const auto record = store->view()->read_body({catalog_queue().topic, {0}}, {0}).value();
  const auto snapshot =
    decode_metadata_change(decode_metadata_part(record.second).value().text).value();
  CHECK(std::get<save_offsets>(snapshot.at(0)).positions.at(0).offset.value == 100);
  put_numbered(100, 150);
  age_out();
  CHECK(replay() == numbered(0, 150));
}

TEST_CASE("tier: outages, power failures and deleted topics lose nothing, and leave no orphan") {
  for (unsigned seed = 1; seed <= 25; ++seed) {
    CAPTURE(seed);
    std::mt19937 random{seed};
    tier_stage stage;
    stage.retentions[{"audit"}] = std::chrono::days{3'000};
    stage.config.tiered_store_cache_bytes = seed % 2 == 0 ? 0 : 100'000'000;
    std::map<std::string, std::array<texts, 2>> model;
    const auto any_topic = [&] { return random() % 3 == 0 ? "audit" : "orders"; };
    const auto compare = [&] {
      for (const auto& [topic, queues] : model)
        for (int queue = 0; queue < 2; ++queue)
          REQUIRE(stage.replay(topic, queue) == queues.at(queue));
    };
    for (int round = 0; round < 20; ++round) {
      for (auto count = random() % 50; count > 0; --count) {
        const auto* topic = any_topic();
        const int queue = random() % 20 == 0 ? 1 : 0;
        stage.put(topic, model[topic].at(queue).emplace_back(std::to_string(random())), {}, queue);
      }
      stage.bucket->fails = [&] { return random() % 30 == 0; };
      stage.upload(static_cast<int>(1 + random() % 50));
      stage.bucket->fails = [] { return false; };
      if (const auto* topic = any_topic(); random() % 10 == 0) {
        REQUIRE(stage.store->remove_topic({topic}));
        model[topic] = {};
      }
      if (random() % 3 == 0) {
        stage.directory.lose_unsynced();
        stage.restart();
      }
      stage.now += 2 * day_ms;
      stage.delete_segments();
      compare();
    }
    stage.age_out();
    stage.settle();
    compare();
    CHECK(std::ssize(stage.bucket->objects) == stage.catalog().objects() + 2);
    CHECK(verify_tier(*stage.bucket, stage.catalog())->problems == texts{});
  }
}

} // namespace message_store_tier_test
