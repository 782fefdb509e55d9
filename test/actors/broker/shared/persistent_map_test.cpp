#include <algorithm>
#include <cstdint>
#include <doctest/doctest.h>
#include <map>
#include <optional>
#include <random>
#include <vector>

#include "actors/broker/shared/persistent_map.hpp"
#include "actors/broker/shared/step_limit.hpp"

namespace cafmq::persistent_map_test {

using model_map = std::map<std::uint64_t, int>;
using tested_map = persistent_map<std::uint64_t, int>;

void require_equal(const tested_map& map, const model_map& model) {
  REQUIRE(map.size() == model.size());
  REQUIRE(std::ranges::equal(map, model));
  REQUIRE((map == tested_map{model}));
  auto back = map.end();
  REQUIRE(
    std::all_of(model.rbegin(), model.rend(), [&](const auto& one) { return *--back == one; }));
  std::vector<std::uint64_t> visited;
  for (std::optional<std::uint64_t> from = 0; from;) {
    const auto before = visited.size();
    from = visit_slice(map, from, [&](const auto& one) { visited.push_back(one.first); });
    REQUIRE(visited.size() - before <= entries_per_step);
  }
  REQUIRE(visited == map.keys());
}

TEST_CASE("persistent_map: it behaves as a std::map, and no change reaches a copy") {
  for (const std::uint64_t keys : {3, 200, 1'500}) {
    CAPTURE(keys);
    std::mt19937_64 random{keys};
    tested_map map;
    model_map model;
    for (const std::uint64_t percent_set : {90, 50, 0, 0, 0, 100}) {
      const auto snapshot = map;
      const auto former = model;
      for (int step = 0; step < 3'000; ++step) {
        const auto key = random() % keys;
        const auto* found = map.find(key);
        REQUIRE((found != nullptr ? *found : -1) == (model.contains(key) ? model[key] : -1));
        if (random() % 100 < percent_set)
          model[key] = map.set(key, step);
        else
          REQUIRE(map.erase(key) == (model.erase(key) > 0));
      }
      require_equal(map, model);
      require_equal(snapshot, former);
      REQUIRE((map == snapshot) == (model == former));
    }
  }
}

} // namespace cafmq::persistent_map_test
