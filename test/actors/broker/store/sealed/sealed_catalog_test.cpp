#include <doctest/doctest.h>

#include "actors/broker/store/sealed/sealed_catalog.hpp"
#include "support/tier_stage.hpp"

namespace cafmq::sealed_catalog_test {

using namespace cafmq::test;

TEST_CASE(
  "sealed catalog: it finds records in the retained files, and in the tier once that is on") {
  tier_stage stage;
  const auto path = std::exchange(stage.config.tiered_store_file_path, {});
  stage.restart();
  stage.put_numbered(0, 5);
  stage.age_out();
  const auto check = [&](bool is_uploaded) {
    const auto contents = stage.store->contents();
    const auto queue = contents->queues.find("orders", {0});
    const auto& sealed = contents->sealed;
    REQUIRE(queue->units.min().value == 5);
    CHECK(sealed.first(*queue, {5}).value == 0);
    CHECK(sealed.uploaded(*queue).has({4}) == is_uploaded);
    CHECK_FALSE(sealed.uploaded(*queue).has({5}));
    for (const auto end : {3, 5}) {
      const auto take = [&](const retained_record& one) { return one.offset.value < end; };
      CHECK(sealed.for_each_local(*queue, {1}, {5}, take).value == (is_uploaded ? 1 : end));
    }
  };
  check(false);
  stage.config.tiered_store_file_path = path;
  stage.restart();
  stage.age_out();
  stage.settle();
  check(true);
}

TEST_CASE("sealed catalog: another thread may delete segments, unless the disk is nearly full") {
  for (const int used_percent : {10, 85}) {
    retention_stage stage;
    stage.fill();
    stage.now += 4 * day_ms;
    stage.flush(true);
    REQUIRE(stage.store->begin_clean(stage.now, 4, {}, {}) != nullptr);
    stage.store->run_clean();
    stage.directory.now.used_percent = used_percent;
    const auto before = stage.directory.files("commitlog")->size();
    const auto removal = stage.store->begin_removal({});
    CHECK(stage.directory.files("commitlog")->size() == before);
    REQUIRE((removal != nullptr) == (used_percent == 10));
    if (removal) {
      removal();
      CHECK(stage.directory.files("commitlog")->size() == before - 1);
    }
    REQUIRE(stage.store->finish_clean({}));
    CHECK(stage.store->cleaned().segments == 1);
    CHECK(stage.directory.files("commitlog")->size() == before - 1);
  }
}

} // namespace cafmq::sealed_catalog_test
