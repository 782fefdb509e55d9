#include <doctest/doctest.h>

#include "messages/admin/recall.hpp"
#include "support/consuming_stage.hpp"

using namespace std::chrono_literals;

namespace cafmq::test::delays_test {
namespace {

/// What has come when a member heard it, by its body.
std::map<std::string, std::chrono::milliseconds> waits(const virtual_cluster& s,
                                                       caf::actor_clock::time_point since) {
  std::map<std::string, std::chrono::milliseconds> result;
  for (const auto& one : s.log)
    result[one.body] = std::chrono::duration_cast<std::chrono::milliseconds>(one.at - since);
  return result;
}

TEST_CASE("T1, T3: delayed messages are consumed when their level's time is over") {
  consuming_stage s;
  s.consume("m1", group("billing"), orders());
  const auto sent = s.system.now();
  for (const auto* level : {"1", "2", "3", "99", "0"})
    s.send_delayed("orders", 1, level, level);
  s.pass(2min);
  auto waited = waits(s, sent);
  CHECK(waited.size() == 4);
  CHECK(waited["0"] == 0ms);
  for (const auto& [level, delay] :
       {std::pair{"1", 1'000ms}, std::pair{"2", 5'000ms}, std::pair{"3", 10'000ms}}) {
    CHECK(waited[level] >= delay);
    CHECK(waited[level] <= delay + 5ms);
  }
  s.pass(2h);
  CHECK(s.log.size() == 5);
  for (const auto& one : s.log)
    CHECK(one.queue == message_queue{{"orders"}, {"broker-a"}, {1}});
}

TEST_CASE("delays: equal timers that a new master has accepted are all delivered") {
  consuming_stage s;
  s.consume("m1", group("billing"), orders());
  for (int i = 0; i < 3; ++i)
    s.send_delayed("orders", 1, "same", "5", property::delay_seconds);
  s.pass(10s);
  CHECK(s.bodies().count("same") == 3);
}

TEST_CASE("T2: equal delayed messages are each delivered once, also by the next master") {
  for (const auto by : {property::delay, property::delay_seconds}) {
    consuming_stage s;
    s.consume("m1", group("billing"), orders());
    for (int i = 0; i < 3; ++i)
      s.send_delayed("orders", 1, "same", "2", by);
    for (int i = 0; i < 2; ++i) {
      s.kill_broker("broker-a");
      s.start_broker();
      s.pass(20s);
      CHECK(s.bodies().count("same") == 3);
    }
  }
}

using way_to_end = void (virtual_cluster::*)(const std::string&);

/// Whether each of 300 messages comes once, though the broker ends again and again: some were
/// delivered just before, and some are due while it is away.
template <class Delay>
void check_that_all_come_once(way_to_end end, std::string_view property, Delay delay) {
  virtual_cluster s;
  s.defaults.store.flush_disk = flush_disk_type::sync_flush;
  s.start_broker();
  s.create_topic("orders");
  s.consume("m1", group("billing"), orders());
  for (int i = 0; i < 300; ++i) {
    s.send_delayed("orders", i % 4, std::to_string(i), delay(i), property);
    s.system.advance(10ms);
    if (i % 100 != 50) continue;
    (s.*end)("broker-a");
    s.system.advance(700ms);
    s.start_broker();
    s.system.advance(1s);
  }
  s.system.advance(20s);
  CHECK(s.bodies() == numbers(300));
}

TEST_CASE("T2: each delayed message comes once, whatever happens to the broker meanwhile") {
  for (const auto end :
       {&virtual_cluster::kill_broker, &virtual_cluster::power_cut, &virtual_cluster::stop_broker})
    check_that_all_come_once(end, property::delay, [](int) { return std::string{"1"}; });
}

TEST_CASE("T4: a message comes at its own time, to the millisecond, also after a crash") {
  consuming_stage s;
  s.consume("m1", group("billing"), orders());
  const auto sent = s.system.now();
  for (const auto* delay : {"1500", "86400000", "20", "7000", "7001"})
    s.send_delayed("orders", 2, delay, delay, property::delay_milliseconds);
  s.pass(5s);
  s.kill_broker("broker-a");
  s.pass(1s);
  s.start_broker();
  s.pass(24h);
  auto waited = waits(s, sent);
  CHECK(s.log.size() == 5);
  for (const auto delay : {20, 1'500, 7'000, 7'001, 86'400'000}) {
    CAPTURE(delay);
    const std::chrono::milliseconds wanted{delay};
    CHECK(waited[std::to_string(delay)] >= wanted);
    CHECK(waited[std::to_string(delay)] <= wanted + 5ms);
  }
}

TEST_CASE("T4: hundreds of timers come once each, though the broker dies again and again") {
  for (const auto end : {&virtual_cluster::kill_broker, &virtual_cluster::power_cut})
    check_that_all_come_once(end, property::delay_milliseconds,
                             [](int i) { return std::to_string(500 + i * 7'919 % 4'000); });
}

TEST_CASE("T5: a message that was recalled does not come, also after a crash") {
  consuming_stage s;
  s.consume("m1", group("billing"), orders());
  for (const auto* body : {"a", "b", "c"})
    s.send_delayed("orders", 0, body, "5000", property::delay_milliseconds);
  const auto recalled = s.system.ask<message_recalled>(s.broker(), recall_message{"b"});
  REQUIRE(recalled);
  CHECK(recalled->topic.value == "orders");
  s.kill_broker("broker-a");
  s.start_broker();
  s.pass(4'500ms);
  const auto late = s.system.ask<message_recalled>(s.broker(), recall_message{"c"});
  REQUIRE_FALSE(late);
  CHECK(code_of(late.error()) == errc::invalid_parameter);
  s.pass(10s);
  CHECK(s.bodies() == std::multiset<std::string>{"a", "c"});
  const auto gone = s.system.ask<message_recalled>(s.broker(), recall_message{"a"});
  REQUIRE_FALSE(gone);
  CHECK(code_of(gone.error()) == errc::message_not_found);
}

TEST_CASE("delays: a time that is past is now, and one that is too far ahead is refused") {
  consuming_stage s;
  s.consume("m1", group("billing"), orders());
  s.send_delayed("orders", 0, "late", "1000000000000", property::deliver_at);
  s.pass(10ms);
  CHECK(s.bodies() == std::multiset<std::string>{"late"});
  CHECK(s.refusal_of("orders", "x", "259200001", property::delay_milliseconds)
        == errc::message_illegal);
}

TEST_CASE("delays: messages of a deleted topic do not come to one that is made again") {
  for (const auto by : {property::delay, property::delay_seconds}) {
    consuming_stage s;
    s.send_delayed("orders", 0, "old", "2", by);
    s.remove_topic("orders");
    s.create_topic("orders");
    s.consume("m1", group("billing"), orders());
    s.send_delayed("orders", 0, "new", "2", by);
    s.pass(10s);
    CHECK(s.bodies() == std::multiset<std::string>{"new"});
  }
}

TEST_CASE("O7: messages of one level and queue keep their order, also through a crash") {
  consuming_stage s;
  s.consume("m1", group("billing"), orders());
  for (int i = 0; i < 200; ++i) {
    s.send_delayed("orders", 2, std::to_string(i), "1");
    s.pass(10ms);
    if (i != 130) continue;
    s.kill_broker("broker-a");
    s.pass(500ms);
    s.start_broker();
    s.pass(500ms);
  }
  s.pass(10s);
  std::map<std::int64_t, std::string> by_place;
  for (const auto& one : s.log)
    by_place.emplace(one.offset, one.body);
  REQUIRE(by_place.size() == 200);
  int next = 0;
  for (const auto& [offset, body] : by_place)
    CHECK(body == std::to_string(next++));
}

TEST_CASE("delays: a topic with fewer queues takes the messages of those that went") {
  consuming_stage s;
  s.send_delayed("orders", 3, "x", "1");
  s.alter_topic("orders", 2, 2);
  s.consume("m1", group("billing"), orders());
  s.pass(5s);
  CHECK(s.bodies() == std::multiset<std::string>{"x"});
}

} // namespace
} // namespace cafmq::test::delays_test
