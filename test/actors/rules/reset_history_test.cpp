#include <doctest/doctest.h>

#include "actors/rules/reset_history.hpp"
#include "messages/codec/group_json.hpp"

namespace cafmq::reset_history_test {

struct recorded_group {
  group_settings settings;
  wall_time_ms now = 1'000;

  /// Returns its time. The record passes through the stored form.
  wall_time_ms reset(std::int64_t from, std::int64_t to, std::vector<finished_range> popped = {}) {
    add_jump(settings.observed, {{{"orders"}, {0}}, {from}, {to}, ++now, true, std::move(popped)});
    const auto stored = decode_group_settings(encode_group_settings({"billing"}, settings));
    REQUIRE(stored.observed == settings.observed);
    return now;
  }

  pass_history at(std::int64_t offset, wall_time_ms stored = 900) const {
    return passes_of(settings.observed, {{{"orders"}, {0}}, {offset}}, stored);
  }
};

TEST_CASE("reset_history: a reset back keeps what was finished, but not what was skipped") {
  recorded_group group;
  const auto forward = group.reset(3, 5);
  const auto back = group.reset(8, 1);
  group.reset(1, 10);
  for (const std::int64_t offset : {1, 2, 5, 7})
    CHECK(group.at(offset).finished_in == (offset < 5 ? 0 : forward));
  for (const std::int64_t offset : {0, 3, 4, 8})
    CHECK_FALSE(group.at(offset).finished_in);
  CHECK(group.at(0).replayed_at == 0);
  CHECK(group.at(8).replayed_at == back);
  CHECK(group.at(2).is_skipped);
  CHECK_FALSE(group.at(2, group.now + 1).finished_in); // the topic was created again
  const auto again = group.reset(10, 0);
  group.reset(4, 0);
  CHECK(group.at(2).finished_in == again);
  CHECK(group.at(5).finished_in == forward);
  forget_jumps(group.settings.observed, {"orders"});
  CHECK(group.settings.observed == observed_consumers{});
}

TEST_CASE("reset_history: pops finish messages ahead of the offset") {
  recorded_group group;
  std::vector<finished_range> popped;
  for (std::int64_t offset = 1; offset < 200; offset += 2)
    popped.push_back({{offset}, {offset + 1}});
  const auto at = group.reset(0, 300, popped);
  CHECK(group.at(1).finished_in == 0);
  CHECK_FALSE(group.at(2).finished_in);
  CHECK(group.at(2).unknown_until == 0);
  for (const std::int64_t offset : {198, 199}) { // beyond the ranges of one reset
    CHECK_FALSE(group.at(offset).finished_in);
    CHECK(group.at(offset).unknown_until == at);
  }
  CHECK(group.at(200).unknown_until == 0);
}

TEST_CASE("reset_history: the record is bounded, and tells what it has forgotten") {
  recorded_group group;
  for (std::int64_t offset = 0; offset < 2'200; offset += 2)
    add_jump(group.settings.observed,
             {{{"orders"}, {0}}, {offset}, {offset + 1}, ++group.now, true});
  CHECK(group.settings.observed.resets.size() == 1'024);
  CHECK(group.settings.observed.skipped.size() == 256);
  CHECK_FALSE(group.at(0).is_skipped);
  CHECK(group.at(0).skips_unknown_until == group.now - 256);
  CHECK(group.at(0).unknown_until == group.now - 1'024);
  CHECK(group.at(2'198, group.now).skips_unknown_until == 0);
  CHECK(group.at(2'198, group.now).unknown_until == 0);
  const auto back = group.reset(2'200, 0);
  CHECK_FALSE(group.at(0).finished_in); // its skip is forgotten
  group.reset(1, 0);
  CHECK(group.at(0).finished_in == back);
  CHECK(group.at(0).unknown_until == 0);
}

} // namespace cafmq::reset_history_test
