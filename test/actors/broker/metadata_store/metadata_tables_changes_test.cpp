#include <doctest/doctest.h>

#include "actors/broker/metadata_store/metadata_tables.hpp"

namespace cafmq::metadata_tables_changes_test {

TEST_CASE("metadata_tables: saving pops logs only those that have changed") {
  metadata_tables tables;
  save_popped all{{"g"}, {{{{"orders"}, {0}}, 1, 1'000, {100}}}};
  auto& open = all.popped.front().open;
  for (std::int64_t offset = 0; offset < 100; ++offset)
    open.push_back({{offset}, 1, 60'000, 0});
  REQUIRE(tables.apply(tables.changes_to(all, 1'000)));
  all.popped.front().saved_at = 2'000;
  ++open[7].visible_at;
  CHECK_FALSE(tables.apply(tables.changes_to(all, 2'000)));
  open[8].visible_at = 90'000;
  open.erase(open.begin());
  const auto changes = tables.changes_to(all, 2'000);
  REQUIRE(changes.changed.size() == 1);
  CHECK(changes.changed.front().progress.open == std::vector{open[7]});
  CHECK(changes.changed.front().finished == std::vector{queue_offset{0}});
}

} // namespace cafmq::metadata_tables_changes_test
