#include <doctest/doctest.h>
#include <random>

#include "actors/broker/dispatch/lane_family.hpp"
#include "actors/broker/dispatch/lane_progress.hpp"
#include "actors/broker/dispatch/rate_limiter.hpp"
#include "messages/codec/lane_json.hpp"

namespace cafmq::lane_family_test {

const group_name parent{"billing"}, lane{"canary"};

topic_config orders() {
  topic_config result;
  result.topic = {"orders"};
  return result;
}

/// Each percentage applies to ten messages; below 0 the lane is closed.
lane_history history_with(std::initializer_list<std::int32_t> percentages) {
  lane_history result;
  for (std::int64_t from = 0; const auto percent : percentages) {
    result.rules.clear();
    if (percent >= 0) result.rules[lane].percent = percent;
    begin_period(result, orders(), {from += 10});
  }
  return result;
}

TEST_CASE("lanes: a parent waits for a lane only if keys can return to it") {
  const lane_family family{parent, {}, history_with({5, 50, 20, 30, 50, -1})};
  std::string gains;
  for (std::size_t i = 0; i < 6; ++i)
    gains += may_gain_keys(family, family.periods_of(orders()), i, parent) ? 'y' : 'n';
  CHECK(gains == "nnyyny");
}

TEST_CASE("lanes: a period stays until all groups have passed it") {
  auto history = history_with({50, -1});
  const auto is_kept_at = [&](std::int64_t of_lane, std::int64_t of_parent, bool has_retries) {
    group_descriptions groups;
    groups[lane].queues.push_back({{{"orders"}, {0}}, {}, {of_lane}, {99}, {0}});
    groups[parent].queues.push_back({{{"orders"}, {0}}, {}, {of_parent}, {99}, {0}});
    retire_periods(history, orders(), parent, groups, has_retries);
    return !encode_lane_history(history).empty();
  };
  CHECK(is_kept_at(19, 20, false));
  CHECK(lane_family{parent, {}, history}.hands_over(lane));
  CHECK(is_kept_at(20, 19, false));
  CHECK_FALSE(lane_family{parent, {}, history}.hands_over(lane));
  CHECK(is_kept_at(20, 20, true));
  CHECK_FALSE(is_kept_at(20, 20, false));
}

TEST_CASE("lanes: a history is read as it was written, and a mutated one as some valid one") {
  auto history = history_with({5, 50});
  history.absent = history.topics.begin()->second.periods.front().finished = {lane};
  const auto text = encode_lane_history(history);
  CHECK(decode_lane_history(text) == history);
  for (unsigned seed = 0; seed < 1'000; ++seed) {
    std::mt19937 random{seed};
    auto mutated = text;
    const auto piece = text.substr(random() % text.size(), seed % 4);
    mutated.replace(random() % text.size(), seed % 3, piece);
    const auto read = decode_lane_history(mutated);
    REQUIRE(decode_lane_history(encode_lane_history(read)).topics == read.topics);
  }
}

TEST_CASE("rate limits: a broker gets what the others leave, and at least an equal share") {
  CHECK(rate_share(900, {}) == 900);
  CHECK(rate_share(900, {900, 900}) == 300);
  CHECK(rate_share(900, {900, 100}) == 400);
  CHECK(rate_share(900, {0, 100}) == 800);
}

} // namespace cafmq::lane_family_test
