#include <doctest/doctest.h>
#include <vector>

#include "actors/broker/store/sealed/retention_policy.hpp"

namespace retention_policy_test {

using namespace cafmq;

namespace {

constexpr wall_time_ms hour_ms = 3'600'000, today = 1'000'000 * hour_ms;
/// Two segments are older than the 72 hours that messages are kept, three are not.
const std::vector<wall_time_ms> segments_of_five{today - 100 * hour_ms, today - 80 * hour_ms,
                                                 today - 50 * hour_ms, today - 20 * hour_ms, today};

retention_decision decide(int hour, int used_percent, const store_config& config = {}) {
  return decide_retention(segments_of_five, today, hour, used_percent, config);
}

} // namespace

TEST_CASE("retention_policy: expired segments go at their hour, or at any on a fuller disk") {
  CHECK(decide(12, 50).segments_to_remove == 0);
  CHECK(decide(4, 50).segments_to_remove == 2);
  CHECK(decide(12, 76).segments_to_remove == 2);
  CHECK(decide(12, 76).unexpired == 0);
}

TEST_CASE("D21: by default a full disk refuses sends, and takes no message before its time") {
  const auto full = decide(12, 99);
  CHECK(full.refuse_sends);
  CHECK(full.segments_to_remove == 2);
  CHECK(full.unexpired == 0);
  CHECK_FALSE(decide(12, 90).refuse_sends);
}

TEST_CASE("retention_policy: cleanFileForciblyEnable takes all but the newest, and says how many") {
  store_config config;
  config.clean_file_forcibly_enable = true;
  CHECK(decide(12, 85, config).segments_to_remove == 2);
  const auto full = decide(12, 86, config);
  CHECK(full.segments_to_remove == 4);
  CHECK(full.unexpired == 2);
  config.delete_file_batch_max = 3;
  CHECK(decide(12, 86, config).segments_to_remove == 3);
}

TEST_CASE("retention_policy: deleteWhen names hours, several with a semicolon") {
  CHECK(is_delete_hour("04", 4));
  CHECK_FALSE(is_delete_hour("04", 14));
  CHECK(is_delete_hour("03;15", 15));
  CHECK_FALSE(is_delete_hour("", 0));
}

} // namespace retention_policy_test
