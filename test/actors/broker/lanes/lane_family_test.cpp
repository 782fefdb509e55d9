#include <doctest/doctest.h>
#include <random>

#include "actors/broker/lanes/lane_progress.hpp"
#include "actors/rules/lane_family.hpp"
#include "messages/codec/java_hash.hpp"
#include "messages/codec/lane_json.hpp"
#include "messages/codec/properties.hpp"
#include "messages/message.hpp"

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
    return !history.topics.empty();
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
  history.subscriptions[{"orders"}][lane] = {{{{1, 2}, "a > 1"}}};
  history.topics.begin()->second.periods.push_back(period_for(history, {"orders"}, true));
  history.topics.begin()->second.periods.front().handed_over[lane] = {12};
  history.topics.begin()->second.periods.front().replayed[lane] = {0};
  history.earlier.push_back({history.rules, 7});
  history.retired = history.topics;
  history.retired.begin()->second.is_truncated = true;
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

TEST_CASE("lanes: earlier rules are kept only for lanes that have stayed active") {
  lane_history history;
  for (std::int32_t percent = 1; percent <= 20; ++percent)
    set_rules(history, {{lane, {"", percent}}}, percent);
  CHECK(rule_times(history).size() == 17);
  CHECK(rule_times(history).front() == 4);
  set_rules(history, {}, 21);
  set_rules(history, {{lane, {"", 5}}}, 22);
  CHECK(rule_times(history) == std::vector<wall_time_ms>{22});
}

TEST_CASE("lanes: a long history holds each filter once") {
  lane_history history;
  for (std::int64_t change = 0; change < 60; ++change) {
    history.rules[lane] = {std::string(4'000, change < 30 ? 'a' : 'b'), 5};
    begin_period(history, orders(), {change});
  }
  const auto text = encode_lane_history(history);
  CHECK(text.size() < 20'000);
  CHECK(decode_lane_history(text) == history);
}

std::string with(std::string_view name, std::string_view value) {
  std::string properties;
  append_property(properties, name, value);
  return properties;
}

const message_filter paid{{java_hash("paid")}};

TEST_CASE("lanes: a filter applies to stored messages only if the parent misses nothing") {
  const auto is_admitted_after = [](const period_usage& usage) {
    auto history = history_with({100});
    history.subscriptions[{"orders"}][lane] = {{paid}};
    revise_periods(history, {"orders"}, false, usage);
    const auto family = family_with(parent, history);
    const bool is_admitted = family.admits(lane, orders(), paid);
    CHECK(has_unwanted_messages(history, lane) != is_admitted);
    const auto& period = family.periods_of(orders()).back();
    CHECK(family.owner_of(period, {0}, with(property::tags, "paid")) == lane);
    CHECK(family.owner_of(period, {0}, with(property::tags, "refund"))
          == (is_admitted ? parent : lane));
    return is_admitted;
  };
  CHECK(is_admitted_after({.parent_filter = paid}));
  CHECK(is_admitted_after({.has_parent_read = false}));
  CHECK_FALSE(is_admitted_after({}));
}

TEST_CASE("lanes: ordered groups share whole queues, except for message groups") {
  const lane_family family{parent};
  const auto period = period_for(history_with({50}), {"orders"}, true);
  int queues_of_lane = 0;
  for (queue_id queue; queue.value < 8; ++queue.value) {
    std::set<group_name> by_key, by_group;
    for (int key = 0; key < 50; ++key) {
      const auto text = std::to_string(key);
      by_key.insert(family.owner_of(period, queue, with(property::keys, text)));
      by_group.insert(family.owner_of(period, queue, with(property::sharding_key, text)));
    }
    CHECK(by_key.size() == 1);
    CHECK(by_group.size() == 2);
    queues_of_lane += by_key.contains(lane) ? 1 : 0;
  }
  CHECK(std::abs(queues_of_lane - 4) <= 1);
}

TEST_CASE("lanes: the owner of a message is known for the last retired periods") {
  auto history = history_with({100, -1, 100, -1, 100, -1, 100, -1, 100, -1});
  retire_periods(history, orders(), parent, {}, false);
  REQUIRE(history.topics.empty());
  const auto family = family_with(parent, history);
  const auto owner_at = [&](std::int64_t offset, wall_time_ms stored = 0) {
    const auto* owner = family.owner_of({{{"orders"}, {0}}, {offset}}, stored, {});
    return owner == nullptr ? "unknown" : owner->value;
  };
  CHECK(owner_at(29) == "unknown");
  CHECK(owner_at(30) == "canary");
  CHECK(owner_at(40) == "billing");
  CHECK(owner_at(99) == "canary");
  CHECK(owner_at(99, 1) == "billing"); // of a later topic with this name
}

TEST_CASE("lanes: a subscription is what all recent reads have in common") {
  using namespace std::chrono_literals;
  const subscription_watch::time_point start{1h};
  subscription_watch watch;
  CHECK_FALSE(watch.wanted());
  watch.note_read(paid, start);
  watch.note_read({}, start + 60s);
  CHECK(watch.wanted() == lane_subscription{{paid}});
  watch.note_read({}, start + 61s);
  CHECK(watch.wanted() == lane_subscription{});
  watch.note_consumers(true, start + 70s);
  watch.note_consumers(true, start + 99s);
  CHECK(watch.wanted() == lane_subscription{});
  watch.note_consumers(true, start + 100s);
  CHECK(watch.wanted() == lane_subscription{.is_excluded = true});
  watch.note_read(paid, start + 101s);
  CHECK(watch.wanted() == lane_subscription{{paid}});
}

} // namespace cafmq::lane_family_test
