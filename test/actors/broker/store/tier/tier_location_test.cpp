#include <doctest/doctest.h>

#include "actors/broker/store/tier/tier_health.hpp"
#include "actors/broker/store/tier/tier_location.hpp"
#include "actors/broker/store/tier/tier_monitor.hpp"
#include "support/tier_stage.hpp"

namespace tier_location_test {

using namespace cafmq;
using namespace cafmq::test;

TEST_CASE_FIXTURE(tier_stage, "D40: a wrong location stops uploads and deletions") {
  put_numbered(0, 50);
  age_out();
  const auto outdated = bucket->objects;
  put_numbered(50, 100);
  fill();
  upload();
  const auto right = std::exchange(bucket, std::make_shared<memory_objects>());
  std::string advice = "its location is empty";
  SUBCASE("empty") {}
  SUBCASE("an outdated copy") {
    bucket->objects = outdated;
    advice = "without its newest uploads";
  }
  SUBCASE("another log's") {
    tier_stage other;
    other.log_id = "other";
    other.directory.serial_number = "other";
    other.now += 1'000;
    other.restart();
    other.put_numbered(0, 50);
    other.age_out();
    bucket = other.bucket;
    advice = "another log";
  }
  SUBCASE("none") {
    config.tiered_store_file_path.clear();
    advice = "is not set";
  }
  const auto names = bucket->names();
  const auto begin = store->begin();
  restart();
  put_numbered(100, 150);
  for (int round = 0; round < 3; ++round, now += 4 * day_ms) {
    if (!config.tiered_store_file_path.empty()) upload();
    delete_segments();
  }
  CHECK(bucket->names() == names);
  CHECK(store->begin() == begin);
  CHECK_MESSAGE(reports(advice), store->tier().problem);

  // The tier moves there.
  bucket->objects = right->objects;
  config.tiered_store_file_path = "moved";
  restart();
  age_out();
  CHECK(store->tier().problem.empty());
  CHECK(replay() == numbered(0, 150));
}

TEST_CASE_FIXTURE(tier_stage, "tier_location: a new log does not join the tier of another") {
  put_numbered(0, 50);
  age_out();
  const auto names = bucket->names();
  tier_stage other;
  other.log_id = "other";
  other.bucket = bucket;
  other.restart();
  other.put_numbered(0, 50);
  other.upload();
  CHECK(other.reports("another log"));
  CHECK(bucket->names() == names);
}

TEST_CASE_FIXTURE(tier_stage, "tier_location: a tier that is lost for good can be given up") {
  put_numbered(0, 50);
  age_out();
  bucket->objects.clear();
  restart();
  upload();
  REQUIRE(reports("tieredStoreGiveUp=0.."));
  config.tiered_store_give_up = "0.." + std::to_string(catalog().sequence);
  settle();
  put_numbered(50, 100);
  age_out();
  CHECK(store->tier().problem.empty());
  CHECK(replay() == numbered(50, 100));
}

TEST_CASE_FIXTURE(tier_stage, "tier_monitor: failed reads and hangs are reported until they end") {
  put_numbered(0, 50);
  age_out();
  restart();
  upload();
  REQUIRE(store->tier().problem.empty());
  bucket->fails = [] { return true; };
  CHECK_FALSE(pull("orders", 0));
  CHECK(reports("cannot be read: the bucket is down"));
  bucket->fails = [] { return false; };
  watch();
  CHECK(store->tier().problem.empty());
  bucket->hangs = true;
  now += hour_ms;
  watch();
  CHECK(store->tier().problem.empty());
  now += 20'000;
  watch();
  CHECK_MESSAGE(reports(no_response_text(std::chrono::seconds{20})), store->tier().problem);
}

TEST_CASE("tier_health: an intact frame does not end the report of a corrupt one") {
  tier_health health;
  health.read_failed({"a/1-x-0", 0, 10}, make_error(errc::store_corrupt, "it is corrupt"));
  health.read_succeeded({"a/1-x-0", 10, 10});
  CHECK(health.problem().find("tieredStoreGiveUp=a/1-x-0") != std::string::npos);
  health.read_succeeded({"a/1-x-0", 0, 10});
  CHECK(health.problem().empty());
}

} // namespace tier_location_test
