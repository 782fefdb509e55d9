#include <algorithm>
#include <cstdint>
#include <doctest/doctest.h>
#include <map>
#include <random>
#include <string>
#include <vector>

#include "actors/broker/store/sealed/early_deletion.hpp"
#include "support/retention_stage.hpp"

namespace early_deletion_test {

using namespace cafmq;
using namespace cafmq::test;

/// All its records have one size, so the estimate must be exact.
struct counting_stage : retention_stage {
  std::map<std::string, std::vector<log_position>> positions;
  expired_bytes estimate;

  void add(const std::string& topic) {
    positions[topic].push_back(put(topic, std::string(200, 'x')).first_position);
  }
  stored_queue& queue(const std::string& topic) {
    return *store->contents()->queues.find(topic, {0});
  }
  std::size_t run_round() {
    std::size_t reads = 0;
    estimate.begin_round(*store->contents(), store->begin());
    for (const auto& [topic, own] : positions)
      reads += estimate.update(*store->contents(), queue(topic));
    return reads;
  }
  std::int64_t exact_before(log_position end) {
    std::int64_t sum = 0;
    for (const auto& [topic, own] : positions)
      sum += queue(topic).units.last().value_or(queue_unit{}).size
             * std::count_if(own.begin(), own.begin() + queue(topic).expired_until,
                             [&](log_position one) { return one < end; });
    return sum;
  }
};

TEST_CASE("early_deletion: the estimate follows starts that move in both directions") {
  for (unsigned seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    std::mt19937 random{seed};
    counting_stage stage;
    for (int step = 0; step < 8; ++step) {
      for (auto count = 1 + random() % 100; count > 0; --count)
        stage.add("t" + std::to_string(random() % 2));
      for (const auto& [topic, own] : stage.positions)
        stage.queue(topic).expired_until = static_cast<std::int64_t>(random() % (own.size() + 1));
      stage.run_round();
      stage.run_round(); // a long way back takes two
      for (log_position end; end < stage.store->end() + 4'096; end = end + 4'096)
        REQUIRE(stage.estimate.before(end) == stage.exact_before(end));
      CHECK(stage.run_round() == 0);
    }
  }
}

TEST_CASE_FIXTURE(counting_stage,
                  "early_deletion: a retention that has grown is never overlooked") {
  for (int i = 0; i < 200; ++i)
    add("orders");
  queue("orders").expired_until = 200;
  run_round();
  REQUIRE(estimate.before(store->end()) > 0);
  queue("orders").expired_until = 0;
  run_round();
  CHECK(estimate.before(store->end()) == 0);
}

} // namespace early_deletion_test
