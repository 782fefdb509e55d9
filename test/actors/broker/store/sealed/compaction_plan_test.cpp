#include <doctest/doctest.h>
#include <random>

#include "actors/broker/store/sealed/compaction_plan.hpp"
#include "actors/broker/store/sealed/key_table.hpp"
#include "actors/broker/store/sealed/sealing_job.hpp"
#include "messages/admin/message_queries.hpp"
#include "messages/compaction.hpp"
#include "support/tier_stage.hpp"

namespace compaction_plan_test {

using namespace cafmq;
using namespace cafmq::test;
using texts = std::vector<std::string>;

using key_values = std::map<std::string, std::string>;

struct compaction_stage : tier_stage {
  compaction_stage() {
    config.tiered_store_file_path.clear();
    compacted = {{"state"}};
    restart();
  }

  void set(const std::string& key, const std::string& value) {
    put("state", value, "KEYS\1" + key + "\2");
  }
  void erase(const std::string& key) {
    put("state", "gone", "KEYS\1" + key + "\2" + tombstone_property + "\1true\2");
  }
  key_values table() {
    key_values result;
    replay("state", 0, [&](const record_view& one) {
      const std::string key{find_property(one.properties, "KEYS")};
      if (is_tombstone(one.body, one.properties))
        result.erase(key);
      else
        result[key] = one.body;
    });
    return result;
  }
  std::string latest(const std::string& key) {
    const auto found =
      store->view()->query({.topic = {"state"}, .key = key, .count_max = 1, .wants_latest = true});
    REQUIRE(found);
    return std::string{check_record(found->records.span()).record.body};
  }
};

TEST_CASE_FIXTURE(compaction_stage,
                  "compaction: the newest message of a key stays, with its offset") {
  set("a", "1");
  set("b", "2");
  set("a", "3");
  for (const auto& body : numbered(0, 40))
    set("b a", body);
  commit("reader", "state", 0);
  CHECK(latest("a") == "3");
  age_out(4'000 * day_ms);
  restart();
  CHECK(replay("state") == texts{"2", "3", "body 39"});
  CHECK(store->view()->offsets({{"state"}, {0}}).min.value == 1);
  CHECK(check_record(pull("state", 3)->records.span()).record.offset.value == 42);
  CHECK(latest("a") == "3");
  CHECK(latest("b a") == "body 39");
  CHECK(dropped.empty());
}

TEST_CASE_FIXTURE(compaction_stage,
                  "compaction: a tombstone outlives older values, and waits for groups") {
  set("a", "1");
  erase("a");
  commit("reader", "state", 0);
  SUBCASE("a popped value") {
    groups.back().popped = {{{{"state"}, {0}}, 1, 1, {1}, {{{0}, 1}}}};
    age_out(100 * day_ms);
    age_out();
    CHECK(replay("state") == texts{"1", "gone"});
  }
  SUBCASE("a slow group") {
    age_out();
    age_out();
    CHECK(replay("state") == texts{"gone"});
  }
  commit("reader", "state", 2);
  for (int day = 0; day < 2; ++day) {
    now += day_ms;
    delete_segments();
  }
  CHECK(replay("state").empty());
}

TEST_CASE_FIXTURE(compaction_stage,
                  "compaction: a value that may be truncated supersedes nothing") {
  set("a", "kept");
  age_out();
  const auto end = store->end();
  set("a", "truncated");
  now += 4 * day_ms;
  delete_segments();
  REQUIRE(store->begin_copy({end, 0, 0, store->extent().epochs, false, {}, {}, {}}));
  CHECK(latest("a") == "kept");
}

TEST_CASE_FIXTURE(compaction_stage, "compaction: an absent replica revives no key") {
  set("a", "1");
  set("b", "2");
  age_out();
  compaction_stage slave;
  slave.copy_retained_from(*store);
  SUBCASE("after it had caught up") { slave.copy_log_from(*store); }
  SUBCASE("in the middle of its first copy") {
    REQUIRE(slave.store->end() == slave.store->begin());
  }
  erase("a");
  age_out();
  age_out();
  REQUIRE(replay("state") == texts{"2"});
  slave.now = now;
  slave.copy_retained_from(*store);
  slave.copy_log_from(*store);
  slave.restart();
  CHECK(slave.table() == key_values{{"b", "2"}});
}

TEST_CASE_FIXTURE(compaction_stage, "compaction: a plan in many steps and passes keeps the same") {
  for (int i = 0; i < 1'500; ++i)
    set(std::to_string(i % 1'000), "value");
  compaction_plan plan{
    {{"state"}, {0}}, {}, store->end(), 2 * compaction_plan::pass_records_max, 1};
  while (!plan.is_complete()) {
    std::int64_t budget = 5'000;
    REQUIRE(plan.scan(*store->contents(), {}, budget));
  }
  for (int i = 0; i < 1'500; ++i)
    REQUIRE(plan.keeps({i}, {}) == (i >= 500));
}

TEST_CASE(
  "compaction: a replay gives the model's map, with sends during each job and crashes after it") {
  for (unsigned seed = 1; seed <= 25; ++seed) {
    CAPTURE(seed);
    std::mt19937 random{seed};
    compaction_stage stage;
    key_values model;
    for (int round = 0; round < 40; ++round) {
      stage.flush(true);
      stage.now += static_cast<wall_time_ms>(random() % 40) * hour_ms;
      stage.store->observe_clock(stage.now, stage.steady());
      const auto job = stage.store->begin_clean(stage.now, 4, stage.positions(), {});
      if (random() % 40 == 0) {
        REQUIRE(stage.store->remove_topic({"state"}));
        model.clear();
      }
      for (auto count = random() % 20; count > 0; --count)
        if (const auto key = std::to_string(random() % 60); random() % 3 == 0) {
          stage.erase(key);
          model.erase(key);
        } else {
          stage.set(key, model[key] = std::to_string(random()));
        }
      stage.flush(false);
      if (job) job->run();
      const auto fate = random() % 10;
      stage.directory.now.removals_fail_below = random() % 10 == 0 ? retained_folder : "";
      if (fate > 0) static_cast<void>(stage.store->finish_clean(stage.positions()));
      stage.directory.now = {};
      if (fate < 2) {
        stage.directory.lose_unsynced();
        stage.restart();
      }
      REQUIRE(stage.table() == model);
    }
    for (const auto& [key, value] : model)
      CHECK(stage.latest(key) == value);
    stage.restart();
    for (int round = 0; round < 3; ++round)
      stage.age_out();
    CHECK(stage.table() == model);
    CHECK(stage.replay("state").size() == model.size());
  }
}

} // namespace compaction_plan_test
