#include <cstdint>
#include <doctest/doctest.h>
#include <random>
#include <string>

#include "actors/broker/store/recovery/checkpoint_listing.hpp"
#include "support/retention_stage.hpp"

namespace cafmq::test::checkpoint_listing_test {

TEST_CASE("checkpoint_listing: whatever happens between slices, the manifest lists the store") {
  for (std::uint32_t seed = 0; seed < 20; ++seed) {
    CAPTURE(seed);
    std::mt19937 random{seed};
    retention_stage s;
    for (int step = 0; step < 300; ++step) {
      const auto topic = "t" + std::to_string(random() % 12);
      if (const auto kind = random() % 40; kind == 0) {
        s.expire();
      } else if (kind < 3) {
        REQUIRE(s.store->remove_topic({topic}));
      } else if (kind < 5) {
        s.flush(true);
        const auto saved = read_manifest(s.directory.read_small(manifest_path)->value_or(""));
        REQUIRE((saved.value_or(store_manifest{}).synced == list_contents(*s.store->contents())));
      } else if (kind < 12) {
        s.store->continue_listing(1);
      } else {
        s.put(topic, "x");
      }
    }
  }
}

TEST_CASE_FIXTURE(retention_stage,
                  "checkpoint_listing: it ends although all queues keep changing") {
  int slices = 0;
  do {
    for (int queue = 0; queue < 10; ++queue)
      put("orders", "x", {}, queue);
  } while (++slices < 100 && store->continue_listing(2));
  CHECK(slices == 5);
}

} // namespace cafmq::test::checkpoint_listing_test
