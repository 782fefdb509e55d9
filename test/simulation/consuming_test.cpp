#include <algorithm>
#include <doctest/doctest.h>

#include "messages/admin/offset_reset.hpp"
#include "messages/groups.hpp"
#include "support/consuming_stage.hpp"

namespace consuming_test {

using namespace cafmq;
using namespace std::chrono_literals;
using namespace cafmq::test;

TEST_CASE("C2 consuming: in a quiet group each message comes to one member, once") {
  consuming_stage s;
  s.consume("m1", group("billing"), orders());
  s.consume("m2", group("billing"), orders());
  s.pass(1s);
  s.send_many("orders", 200);
  s.pass(10s);
  CHECK(s.bodies() == numbers(200));
  CHECK(s.bodies("m1").size() == 100);
  CHECK(s.committed("billing")
        == std::map<std::int32_t, std::int64_t>{{0, 50}, {1, 50}, {2, 50}, {3, 50}});
}

TEST_CASE("consuming: a replaced member releases its queues as soon as its listener returns") {
  for (const bool orderly : {false, true}) {
    CAPTURE(orderly);
    auto config = group("billing");
    config.orderly = orderly;
    auto slow = std::make_shared<listener_script>();
    slow->takes = 5s;
    consuming_stage s;
    s.consume("m1", config, orders(), slow);
    s.pass(1s);
    s.send("orders", 0, "begun");
    s.pass(1s);
    s.consume("m1/2", config, orders());
    s.send("orders", 0, "behind it");
    s.send("orders", 1, "elsewhere");
    s.pass(1s);
    CHECK(s.bodies("m1/2") == std::multiset<std::string>{"elsewhere"});
    s.pass(5s);
    CHECK(s.bodies("m1/2").count("behind it") == 1);
  }
}

TEST_CASE(
  "O3 consuming: a frozen member that is replaced keeps only the queues that it has locked") {
  for (const bool orderly : {false, true}) {
    CAPTURE(orderly);
    auto config = group("billing");
    config.orderly = orderly;
    consuming_stage s;
    s.consume("m1", config, orders());
    s.pass(1s);
    s.silence("m1");
    s.consume("m1/2", config, orders());
    s.send_many("orders", 4);
    s.pass(1s);
    CHECK(s.bodies("m1/2").size() == (orderly ? 0 : 4));
  }
}

TEST_CASE("C2 consuming: members that come and go in turn repeat nothing") {
  consuming_stage s;
  auto first = s.consume("m1", group("billing"), orders());
  s.send_many("orders", 40);
  auto second = s.consume("m2", group("billing"), orders());
  s.send_many("orders", 40);
  s.pass(2s);
  s.close(first);
  s.send_many("orders", 40);
  s.consume("m3", group("billing"), orders());
  s.pass(2s);
  s.close(second);
  s.pass(1s);
  CHECK(s.bodies().size() == 120);
  CHECK(s.owners("billing")
        == std::map<std::int32_t, std::string>{{0, "m3"}, {1, "m3"}, {2, "m3"}, {3, "m3"}});
}

TEST_CASE("C1, C15 consuming: a killed member's queues move at once, and no message is lost") {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    consuming_stage s{seed};
    s.consume("m1", group("billing"), orders());
    s.consume("m2", group("billing"), orders());
    s.pass(1s);
    s.send_many("orders", 100);
    s.kill_process("m1"); // no time passes from here on
    s.system.settle();
    for (const auto& [queue, owner] : s.owners("billing"))
      CHECK(owner == "m2");
    s.send_many("orders", 100);
    s.pass(1s);
    CHECK(contains_all(s.bodies(), 100));
    CHECK(s.bodies("m2").size() >= 150);
  }
}

TEST_CASE("C15 consuming: a silent member's queues move after 120 s and the next scan") {
  consuming_stage s;
  s.consume("m1", group("billing"), orders());
  s.consume("m2", group("billing"), orders());
  s.pass(1s);
  s.silence("m1");
  s.pass(89s); // its last heartbeat was up to 30 s before
  CHECK(s.owners("billing").at(0) == "m1");
  s.pass(42s);
  for (const auto& [queue, owner] : s.owners("billing"))
    CHECK(owner == "m2");
  s.send_many("orders", 40);
  s.pass(1s);
  CHECK(contains_all(s.bodies("m2"), 40));
  // It speaks again: the group takes it back, and nothing is consumed twice from then on.
  s.silence("m1", false);
  s.pass(60s);
  CHECK(s.owners("billing").at(0) == "m1");
  s.log.clear();
  s.send_many("orders", 40);
  s.pass(10s);
  CHECK(s.bodies() == numbers(40));
}

TEST_CASE("C1 consuming: a broker that dies and comes back is consumed to its end") {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    consuming_stage s{seed};
    s.consume("m1", group("billing"), orders());
    s.consume("m2", group("billing"), orders());
    s.pass(1s);
    s.send_many("orders", 100);
    s.kill_broker("broker-a");
    s.pass(20s);
    s.start_broker();
    s.pass(40s);
    s.send_many("orders", 100);
    s.pass(10s);
    CHECK(contains_all(s.bodies(), 100));
    CHECK(s.bodies().size() >= 200);
    for (const auto& [queue, offset] : s.committed("billing"))
      CHECK(offset == 50);
  }
}

TEST_CASE(
  "C3 consuming: each broadcasting member gets each message, also one that fails at first") {
  consuming_stage s;
  auto broadcast = group("news", consume_from::group_start);
  broadcast.model = message_model::broadcasting;
  auto failing = std::make_shared<listener_script>();
  failing->consume = [tries = std::make_shared<int>(0)](const heard& one) {
    return one.body != "7" || ++*tries > 3;
  };
  s.consume("m1", broadcast, orders());
  s.consume("m2", broadcast, orders(), failing);
  s.pass(1s);
  s.send_many("orders", 40);
  s.pass(120s);
  CHECK(s.bodies("m1") == numbers(40));
  CHECK(s.bodies("m2") == numbers(40));
}

TEST_CASE("C4 consuming: after a crash only what came after the last commit is repeated") {
  consuming_stage s;
  s.consume("m1", group("billing"), orders());
  s.pass(1s);
  s.send_many("orders", 100);
  s.pass(5s); // committed by the member
  s.send_many("orders", 8);
  s.kill_process("m1");
  s.log.clear();
  s.consume("m2", group("billing"), orders());
  s.pass(1s);
  CHECK(s.bodies() == numbers(8));

  // The broker writes offsets every 5 s, too: after its crash a group repeats 10 s at most.
  s.send_many("orders", 100);
  s.pass(11s);
  s.send_many("orders", 4);
  s.kill_process("m2");
  s.kill_broker("broker-a");
  s.start_broker();
  s.log.clear();
  s.consume("m3", group("billing"), orders());
  s.pass(5s);
  CHECK(contains_all(s.bodies(), 4));
  CHECK(s.bodies().size() == 4);
}

TEST_CASE("C6 consuming: a group that fails does not hold up another") {
  consuming_stage s;
  auto failing = std::make_shared<listener_script>();
  failing->consume = [](const heard&) { return false; };
  s.consume("m1", group("billing"), orders(), failing);
  s.consume("m2", group("shipping"), orders());
  s.pass(1s);
  s.send_many("orders", 40);
  s.pass(10s);
  CHECK(s.bodies("m1").empty());
  CHECK(s.bodies("m2") == numbers(40));
}

TEST_CASE("C7, C8 consuming: a failing message comes again, each time later, the others go on") {
  consuming_stage s;
  std::vector<std::int32_t> times;
  std::vector<std::chrono::seconds> moments;
  auto script = std::make_shared<listener_script>();
  script->consume = [&](const heard& one) {
    if (one.body != "5") return true;
    times.push_back(one.reconsume_times);
    moments.push_back(std::chrono::floor<std::chrono::seconds>(s.system.now().time_since_epoch()));
    return times.size() > 3;
  };
  s.consume("m1", group("billing"), orders(), script);
  s.pass(1s);
  s.send_many("orders", 40);
  s.system.settle();
  auto others = numbers(40);
  others.erase("5");
  CHECK(s.bodies() == others);
  s.pass(5s);
  for (const auto& [queue, offset] : s.committed("billing"))
    CHECK(offset == 10); // nothing is held up
  s.pass(100s);
  CHECK(s.bodies() == numbers(40));
  CHECK(times == std::vector<std::int32_t>{0, 1, 2, 3});
  REQUIRE(moments.size() == 4);
  CHECK(moments[1] - moments[0] == 10s);
  CHECK(moments[2] - moments[1] == 30s);
  CHECK(moments[3] - moments[2] == 60s);
}

TEST_CASE("C7 consuming: after 16 retries a message is a dead letter, once, and comes no more") {
  consuming_stage s;
  std::vector<std::int32_t> times;
  auto script = std::make_shared<listener_script>();
  script->consume = [&](const heard& one) {
    times.push_back(one.reconsume_times);
    return false;
  };
  s.consume("m1", group("billing"), orders(), script);
  s.pass(1s);
  s.send_many("orders", 1);
  s.pass(5h);
  REQUIRE(times.size() == 17);
  CHECK(times.back() == 16);
  auto reader = group("undertaker", consume_from::first_offset);
  s.consume("m2", reader, {{{"%DLQ%billing"}, "*", 0}});
  s.pass(10s);
  CHECK(s.bodies("m2") == numbers(1));
  CHECK(times.size() == 17);
}

namespace {

/// An operator's wish, for all four queues of the topic.
caf::expected<offsets_committed> reset(consuming_stage& s, const std::string& group,
                                       std::int64_t offset) {
  reset_offsets request{{group}, {}};
  for (std::int32_t queue = 0; queue < 4; ++queue)
    request.positions.push_back({{{"orders"}, {queue}}, {offset}});
  return s.system.ask<offsets_committed>(s.broker(), request);
}

} // namespace

TEST_CASE("M11 consuming: an operator moves a group back and forth, and no member undoes it") {
  for (const bool orderly : {false, true}) {
    CAPTURE(orderly);
    consuming_stage s;
    auto config = orderly ? in_order() : group("billing");
    s.consume("m1", config, orders());
    s.consume("m2", config, orders());
    s.pass(1s);
    s.send_many("orders", 40);
    s.pass(2s);
    CHECK(s.bodies() == numbers(40));
    s.log.clear();
    REQUIRE(reset(s, "billing", 5));
    s.pass(10s);
    CHECK(s.bodies().size() == 20);
    CHECK(s.log.front().offset == 5);
    for (const auto& [queue, offset] : s.committed("billing"))
      CHECK(offset == 10);
    s.log.clear();
    REQUIRE(reset(s, "billing", 0));
    REQUIRE(reset(s, "billing", 10)); // changed his mind
    s.pass(10s);
    CHECK(s.bodies().size() <= 40); // some may have begun meanwhile
    for (const auto& [queue, offset] : s.committed("billing"))
      CHECK(offset == 10);
  }
}

TEST_CASE("M11 consuming: a group without members, and one that is not there yet, begin there") {
  consuming_stage s;
  s.send_many("orders", 40);
  REQUIRE(reset(s, "billing", 8));
  s.consume("m1", group("billing"), orders());
  s.pass(1s);
  CHECK(s.bodies().size() == 8);
}

TEST_CASE("M11 consuming: a confirmed reset survives a broker that ends at once") {
  for (const auto ends : {&virtual_cluster::kill_broker, &virtual_cluster::power_cut}) {
    consuming_stage s;
    s.send_many("orders", 40);
    REQUIRE(reset(s, "billing", 10));
    s.pass(1min);
    REQUIRE(reset(s, "billing", 8));
    (s.*ends)("broker-a");
    s.start_broker();
    s.consume("m1", group("billing"), orders());
    s.pass(5s);
    CHECK(s.bodies().size() == 8);
  }
}

TEST_CASE("consuming: a reset whose condition does not hold moves no queue") {
  consuming_stage s;
  s.send_many("orders", 40);
  REQUIRE(reset(s, "billing", 5));
  const local_queue first{{"orders"}, {0}}, second{{"orders"}, {1}};
  const auto skip_if = [&](std::int64_t min, std::int64_t max) {
    return s.system.ask<offsets_committed>(s.broker(),
                                           reset_offsets{{"billing"},
                                                         {{first, {7}}, {second, {7}}},
                                                         {{second, {min}, queue_offset{max}}}});
  };
  CHECK(code_of(skip_if(3, 4).error()) == errc::invalid_parameter);
  CHECK(code_of(skip_if(6, 7).error()) == errc::invalid_parameter);
  CHECK(s.committed("billing").at(0) == 5);
  CHECK(skip_if(5, 5));
  CHECK(s.committed("billing").at(0) == 7);
}

TEST_CASE("M11 consuming: a frozen member cannot undo where an operator has moved its group") {
  consuming_stage s;
  auto hanging = std::make_shared<listener_script>();
  hanging->hangs = true;
  s.send_many("orders", 40);
  s.consume("m1", group("billing"), orders(), hanging);
  s.pass(1s);
  auto moved = s.system.request<offsets_committed>(
    s.broker(), reset_offsets{{"billing"}, {{{{"orders"}, {0}}, {7}}}});
  s.pass(1s);
  CHECK_FALSE(moved.done()); // its listener has messages
  s.pass(30s);
  CHECK(moved.succeeded());
  CHECK(s.committed("billing").at(0) == 7);
}

TEST_CASE(
  "C9, C11 consuming: exactly the wanted tags, though two have one hash; offsets pass the rest") {
  consuming_stage s;
  s.consume("m1", group("billing"), orders("Aa || paid"));
  s.pass(1s);
  int sent = 0;
  for (const char* tag : {"Aa", "BB", "paid", "", "other", "BB", "Aa"})
    s.send("orders", 0, std::to_string(sent++), tag);
  s.pass(6s);
  CHECK(s.bodies() == std::multiset<std::string>{"0", "2", "6"});
  CHECK(s.committed("billing").at(0) == 7);
  for (int i = 0; i < 5; ++i)
    s.send("orders", 0, "unwanted", "other");
  s.pass(21s); // the next pull's time is up, then the next commit
  CHECK(s.committed("billing").at(0) == 12);
}

TEST_CASE("C12 consuming: a new group begins where it says, an old one where it was") {
  consuming_stage s;
  s.send("orders", 0, "old");
  s.pass(60min);
  auto middle = s.system.wall_now();
  s.send("orders", 0, "new");
  s.consume("first", group("first"), orders());
  auto last = s.consume("last", group("last", consume_from::group_start), orders());
  auto by_time = group("time", consume_from::timestamp);
  by_time.consume_timestamp = middle;
  s.consume("time", by_time, orders());
  s.consume("half", group("half", consume_from::timestamp), orders()); // half an hour ago
  s.pass(1s);
  CHECK(s.bodies("first") == std::multiset<std::string>{"old", "new"});
  CHECK(s.bodies("last") == std::multiset<std::string>{"old", "new"}); // a young queue
  CHECK(s.bodies("time") == std::multiset<std::string>{"new"});
  CHECK(s.bodies("half") == std::multiset<std::string>{"new"});
  s.close(last);
  s.send("orders", 0, "newest");
  s.log.clear();
  s.consume("again", group("last", consume_from::first_offset), orders());
  s.pass(1s);
  CHECK(s.bodies("again") == std::multiset<std::string>{"newest"});
}

TEST_CASE("C12 consuming: last gets exactly what is sent after the consumer's start") {
  for (const auto model : {message_model::clustering, message_model::broadcasting}) {
    consuming_stage s;
    s.send("orders", 0, "before");
    s.pass(1s);
    auto last = group("last", consume_from::last_offset);
    last.model = model;
    s.consume("last", last, orders());
    s.send("orders", 0, "after");
    s.pass(1s);
    CHECK(s.bodies("last") == std::multiset<std::string>{"after"});
  }
}

TEST_CASE("C12 consuming: a topic that was deleted and made again is new to its groups") {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    consuming_stage s{seed};
    s.consume("m1", group("billing"), orders());
    auto idle = s.consume("m2", group("shipping"), orders());
    s.send_many("orders", 200);
    s.pass(6s);
    s.close(idle); // its group is without members then
    REQUIRE(s.committed("shipping").at(0) == 50);
    s.remove_topic("orders");
    s.create_topic("orders");
    s.log.clear();
    s.send_many("orders", 40);
    s.pass(1s);
    s.consume("m3", group("shipping"), orders());
    s.pass(10s);
    CHECK(s.bodies("m1") == numbers(40));
    CHECK(s.bodies("m3") == numbers(40));
    for (const auto* name : {"billing", "shipping"})
      for (const auto& [queue, offset] : s.committed(name))
        CHECK(offset == 10);
  }
}

TEST_CASE("C13 consuming: a waiting pull is answered as soon as a message matches") {
  consuming_stage s;
  s.consume("m1", group("billing"), orders("paid"));
  s.pass(3min); // many pulls have come and gone empty
  s.send("orders", 2, "unwanted", "other");
  s.send("orders", 2, "wanted", "paid");
  s.system.settle();
  REQUIRE(s.log.size() == 1);
  CHECK(s.log[0].at == s.system.now());
}

TEST_CASE("consuming: a queue moves when its listener is done, or after queueReleaseTimeout") {
  consuming_stage s;
  auto slow = std::make_shared<listener_script>();
  slow->hangs = true;
  s.consume("m1", group("billing"), orders(), slow);
  s.pass(1s);
  s.send_many("orders", 4);
  s.consume("m2", group("billing"), orders());
  s.pass(19s);
  CHECK(s.bodies("m2").empty());
  s.pass(3s);
  CHECK(s.bodies("m2").size() == 2);
}

TEST_CASE("consuming: several topics, several brokers, and a topic made later") {
  consuming_stage s;
  s.start_broker("broker-b");
  s.create_topic("orders");
  s.pass(30s);
  s.consume("m1", group("billing"), {{{"orders"}, "*", 0}, {{"later"}, "*", 0}});
  s.consume("m2", group("billing"), {{{"orders"}, "*", 0}, {{"later"}, "*", 0}});
  s.pass(1s);
  s.send("orders", 1, "a", "", "broker-a");
  s.send("orders", 1, "b", "", "broker-b");
  s.create_topic("later", 2);
  s.pass(60s);
  s.send("later", 0, "c");
  s.send("later", 1, "d", "", "broker-b");
  s.pass(1s);
  CHECK(s.bodies() == std::multiset<std::string>{"a", "b", "c", "d"});
  CHECK_FALSE(s.bodies("m1").empty());
  CHECK_FALSE(s.bodies("m2").empty());
}

TEST_CASE("consuming: a listener actor that dies takes its consumer out of the group") {
  consuming_stage s;
  s.consume("m1", group("billing"), orders());
  s.consume("m2", group("billing"), orders());
  s.pass(1s);
  s.kill_listener("m1");
  s.pass(10s);
  for (const auto& [queue, owner] : s.owners("billing"))
    CHECK(owner == "m2");
}

} // namespace consuming_test
