#include <doctest/doctest.h>

#include "actors/broker/consumer_group/delivery_table.hpp"
#include "actors/broker/consumer_group/unfinished_pops.hpp"
#include "messages/codec/properties.hpp"

namespace cafmq::unfinished_pops_test {

const pop_progress two_open{{{"orders"}, {0}}, 1, 1, {200}, {{{3}, 1, 5'000}, {{7}, 1, 500}}};

TEST_CASE("unfinished_pops: saved pops count where they agree with the offset") {
  const auto left =
    unfinished_pops_in({two_open}, {3}, {{200}, {205}}, 1'000).value_or(unfinished_pops{});
  CHECK(left.hidden.messages == 1);
  CHECK(left.visible.messages == 1);
  CHECK(left.first_retained.value == 3);
  CHECK(left.next.value == 201);
  CHECK(left.finished_early == 1);
  CHECK(unfinished_pops_in({two_open}, {7}, {}, 1'000).value_or(left).hidden.messages == 0);
  CHECK_FALSE(unfinished_pops_in({two_open}, {2}, {}, 1'000).has_value());
}

TEST_CASE("unfinished_pops: of what was passed over, only blocked message groups are left") {
  auto saved = two_open;
  saved.ahead = {{900}, {}, {{key_number("a"), {200}}, {key_number("b"), {300}}}};
  const auto left = unfinished_pops_in({saved}, {3}, {}, 0).value_or(unfinished_pops{});
  REQUIRE(left.passed == offset_span{{200}, {900}});
  const auto is_left = [&](std::int64_t offset, const char* key) {
    std::string properties;
    append_property(properties, property::sharding_key, key);
    return (*left.was_passed)({offset}, properties);
  };
  CHECK(is_left(250, "a"));
  CHECK_FALSE(is_left(250, "b"));
  CHECK(is_left(300, "b"));
  CHECK_FALSE(is_left(300, "c"));
  saved.ahead.backlogs[key_number("b")] = {301};
  CHECK(unfinished_pops_in({saved}, {3}, {}, 0).value_or(left).passed_hash != left.passed_hash);
}

TEST_CASE("unfinished_pops: what is finished is uncertain behind the first blocked message") {
  const auto ranges_of = [](const pop_progress& saved, const std::set<queue_offset>& early) {
    const auto left = unfinished_pops_in({saved}, {3}, early, 0).value_or(unfinished_pops{});
    return finished_ranges_in(left, {saved}, {1}, early);
  };
  using ranges = std::vector<finished_range>;
  CHECK(ranges_of(two_open, {{200}, {205}})
        == ranges{{{1}, {3}}, {{4}, {7}}, {{8}, {201}}, {{205}, {206}}});
  auto saved = two_open;
  saved.ahead = {{900}, {{{400}, 1}}, {{key_number("a"), {300}}}};
  CHECK(
    ranges_of(saved, {})
    == ranges{{{1}, {3}}, {{4}, {7}}, {{8}, {300}}, {{300}, {400}, false}, {{401}, {900}, false}});
}

TEST_CASE("unfinished_pops: a pull gets open messages, backlogs, and all that is new") {
  auto saved = two_open;
  saved.ahead = {{900}, {{{400}, 1}}, {{key_number("a"), {300}}}};
  const auto finished = finished_behind(saved, {3});
  REQUIRE(finished);
  const auto is_pulled = [&](std::int64_t offset, const char* key) {
    std::string properties;
    append_property(properties, property::sharding_key, key);
    return finished->is_unfinished({offset}, properties);
  };
  for (const auto offset : {3, 7, 400, 900})
    CHECK(is_pulled(offset, "b"));
  for (const auto offset : {4, 199, 200, 899})
    CHECK_FALSE(is_pulled(offset, "b"));
  CHECK_FALSE(is_pulled(299, "a"));
  CHECK(is_pulled(300, "a"));
  CHECK_FALSE(finished_behind(saved, {2})); // the group was moved back
  CHECK_FALSE(finished_behind(saved, {900}));
}

TEST_CASE("unfinished_pops: only the group's own pulls skip, and only while it says so") {
  finished_pops table;
  auto finished = finished_behind(two_open, {3});
  table.publish({"billing"}, two_open.queue, finished);
  local_pull pull;
  pull.group = {"billing"};
  pull.topic = {"orders"};
  pull.from = {3};
  const auto selector = table.selector_for(pull);
  CHECK(selector);
  SUBCASE("a replay") { pull.from = {2}; }
  SUBCASE("another group") { pull.group = {"shipping"}; }
  SUBCASE("a broadcasting member") { pull.broadcasting = true; }
  SUBCASE("after a reset") { finished.reset(); }
  CHECK_FALSE(table.selector_for(pull));
}

} // namespace cafmq::unfinished_pops_test
