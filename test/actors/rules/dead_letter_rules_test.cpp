#include <algorithm>
#include <doctest/doctest.h>
#include <random>
#include <vector>

#include "actors/rules/dead_letter_rules.hpp"

namespace dead_letter_rules_test {

using namespace cafmq;

TEST_CASE("dead_letter_rules: ranges agree with a list of all dead letters") {
  constexpr std::int64_t first = 5, end = 60;
  for (unsigned seed = 0; seed < 200; ++seed) {
    std::mt19937 random{seed};
    std::vector<dead_letter_queue> queues{{{0}, {{first}, {end}}, {8}}};
    std::vector model(end, dead_letter_state::waiting);
    std::fill_n(model.begin(), 8, dead_letter_state::resent);
    for (int round = 0; round < 12; ++round) {
      const std::int64_t from = random() % 70, to = from + random() % 12;
      const bool discards = random() % 2 == 0;
      std::int64_t changed = 0;
      for (auto at = from; at < std::min(to, end); ++at)
        if (auto& one = model[static_cast<std::size_t>(at)]; one == dead_letter_state::waiting) {
          one = discards ? dead_letter_state::discarded : dead_letter_state::resent;
          ++changed;
        }
      const std::vector<settled_range> added{{{0}, {from}, {to}, discards}, {{1}, {0}, {end}}};
      REQUIRE(settle_ranges(queues, added).count == changed);
      for (auto at = first; at < end; ++at)
        REQUIRE(state_in(queues[0], {at}) == model[static_cast<std::size_t>(at)]);
      const auto stored = std::span{model}.subspan(first);
      const auto totals = totals_of(queues[0]);
      REQUIRE(totals.waiting == std::ranges::count(stored, dead_letter_state::waiting));
      REQUIRE(totals.discarded == std::ranges::count(stored, dead_letter_state::discarded));
      REQUIRE(totals.resent == std::ranges::count(stored, dead_letter_state::resent));
      REQUIRE(queues[0].passed.value
              == std::ranges::find(model, dead_letter_state::waiting) - model.begin());
    }
  }
}

TEST_CASE("dead_letter_rules: too many gaps do not fit, and a resend of the oldest makes room") {
  constexpr auto limit = static_cast<std::int64_t>(settled_ranges_max);
  std::vector<dead_letter_queue> queues{{{0}, {{0}, {4 * limit}}}};
  std::vector<settled_range> every_other;
  every_other.reserve(static_cast<std::size_t>(limit));
  for (std::int64_t i = 0; i < limit; ++i)
    every_other.push_back({{0}, {2 * i + 1}, {2 * i + 2}});
  CHECK(settle_ranges(queues, every_other).fits);
  auto tried = queues;
  CHECK_FALSE(settle_ranges(tried, std::vector{settled_range{{0}, {3 * limit}, {4 * limit}}}).fits);
  CHECK(settle_ranges(queues, std::vector{settled_range{{0}, {0}, {2 * limit}}}).count == limit);
  CHECK(queues[0].settled.size() == 1);
}

} // namespace dead_letter_rules_test
