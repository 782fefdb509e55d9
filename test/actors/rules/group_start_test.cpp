#include <doctest/doctest.h>

#include "actors/rules/group_start.hpp"
#include "messages/codec/group_json.hpp"

namespace cafmq::group_start_test {

using namespace std::chrono_literals;

const topic_name orders{"orders"};

topic_config topic_of(wall_time_ms created) {
  topic_config result;
  result.topic = orders;
  result.created = created;
  return result;
}

TEST_CASE("group start: a merge keeps the earliest time and the first subscription") {
  group_start own{500, {{orders, false, 7, consume_from::last_offset, 600}}};
  CHECK_FALSE(merge_start(own, {900, {{orders, false, 7, consume_from::first_offset, 100}}}));
  CHECK_FALSE(merge_start(own, {}));
  CHECK(merge_start(own, {400, {{{"bills"}}, {orders, true, 7}}}));
  CHECK(own.at == 400);
  CHECK(own.topics.size() == 3);
  CHECK(start_in(own, topic_of(7))->at == 600);
  CHECK(start_in(own, topic_of(7), true)->is_broadcasting);
}

TEST_CASE("group start: a subscription does not count for a later topic of its name") {
  group_start own{500, {{orders, false, 7}}};
  CHECK(start_in(own, topic_of(8)) == nullptr);
  CHECK(merge_start(own, {0, {{orders, false, 8}}}));
  CHECK(own.topics.size() == 1);
  CHECK(start_in(own, topic_of(8)) != nullptr);
}

TEST_CASE("group start: a subscription awaits its topic until that is known somewhere") {
  group_start own{500};
  CHECK_FALSE(merge_start(own, {0, {{orders, false, topic_elsewhere}}}));
  REQUIRE(may_await(own, orders));
  CHECK(merge_start(own, {0, {{orders, false, awaited_topic}}}));
  CHECK_FALSE(may_await(own, orders));
  CHECK(start_in(own, topic_of(8)) != nullptr);
  SUBCASE("here") {
    CHECK(merge_start(own, {0, {{orders, false, 8}}}));
    CHECK_FALSE(merge_start(own, {0, {{orders, false, topic_elsewhere}}}));
    CHECK(may_await(own, orders)); // after a deletion
  }
  SUBCASE("elsewhere") {
    CHECK(merge_start(own, {0, {{orders, false, topic_elsewhere}}}));
    CHECK_FALSE(may_await(own, orders));
  }
  CHECK(start_in(own, topic_of(9)) == nullptr);
}

TEST_CASE("group start: a query gets the start of the group, or of an older consumer") {
  const group_start start{500, {{orders, false, 7, consume_from::last_offset, 600}}};
  const auto time = [&](const group_start* of, std::optional<consume_from> from, auto age) {
    return start_time(of, orders, {{"billing"}, from, age}, 1'000).value_or(-1);
  };
  CHECK(time(&start, consume_from::group_start, 100ms) == 500);
  CHECK(time(&start, consume_from::group_start, 700ms) == 300);
  CHECK(time(&start, consume_from::last_offset, 100ms) == 600);
  CHECK(time(nullptr, consume_from::last_offset, 100ms) == 900);
  CHECK(time(nullptr, consume_from::last_offset, std::chrono::milliseconds::max()) == 0);
  CHECK(time(&start, std::nullopt, 0ms) == 600);
  CHECK(time(nullptr, std::nullopt, 0ms) == -1);
  const group_start from_first{500, {{orders, false, 7, consume_from::first_offset, 600}}};
  CHECK(time(&from_first, std::nullopt, 0ms) == -1);
}

TEST_CASE("group start: it survives the group's file, and older files have none") {
  group_settings settings;
  settings.observed.start = {500, {{orders, true, 7, consume_from::last_offset, 600}}};
  CHECK(decode_group_settings(encode_group_settings({"billing"}, settings)) == settings);
  CHECK(decode_group_settings(R"({"retryMaxTimes":3})").observed.start == group_start{});
}

} // namespace cafmq::group_start_test
