#include "messages/admin/group_changes.hpp"
#include "messages/codec/key_copies.hpp"
#include "messages/compaction.hpp"
#include "messages/names.hpp"
#include "simulation/live_stage.hpp"

namespace cafmq::timer_moves_test {

using namespace live_testing;
using namespace std::chrono_literals;

/// Broker "a" is drained into "b". It has sent a timer and a delayed message there, which are due
/// in 30 s, and has no response, because "b" is frozen.
struct unanswered_move : live_stage {
  unanswered_move() {
    send_delayed("timer", property::delay_milliseconds, "30000");
    send_delayed("level", property::delay, "4");
    change({"drainTo=b"});
    for (int step = 0; drain().phase != drain_phase::closed; ++step) {
      REQUIRE(step < 1'000);
      system.advance(10ms);
    }
    freeze("b");
    system.advance(300ms);
    REQUIRE(waiting("a") == 2);
  }
  std::int64_t waiting(const std::string& name) {
    return must<broker_status>(get_broker_status{}, name).delayed;
  }
  /// "b" stores the messages, and "a" never learns that.
  void crash_source() {
    freeze("a");
    freeze("b", false);
    system.advance(100ms);
    kill("a");
    REQUIRE(waiting("b") == 2);
  }
};

TEST_CASE_FIXTURE(unanswered_move, "T2: a move without a response is not also delivered locally") {
  SUBCASE("the drain is cancelled") {
    cancel_drain("a");
    system.advance(1s);
    freeze("b", false);
  }
  SUBCASE("it is cancelled, and the broker crashes") {
    cancel_drain("a");
    crash_source();
    REQUIRE_FALSE(start("a"));
  }
  SUBCASE("the messages become due while the broker is down") {
    crash_source();
    system.advance(40s);
    REQUIRE_FALSE(start("a"));
  }
  SUBCASE("it is redirected") {
    add("c");
    change({"drainTo=c"});
    system.advance(3s);
    freeze("b", false);
    await_settled();
    CHECK(waiting("c") == 0);
  }
  system.advance(3s);
  restart(); // a new master looks at the last minute again
  system.advance(40s);
  CHECK(bodies("a").empty());
  CHECK(bodies("b") == texts{"level", "timer"});
  CHECK(waiting("a") == 0);
}

TEST_CASE_FIXTURE(unanswered_move, "T2: a target that is drained meanwhile passes a move on once") {
  std::string last = "c";
  SUBCASE("into a third broker") { add("c"); }
  SUBCASE("into the source") {
    cancel_drain("a");
    last = "a";
  }
  crash_source();
  change_on("b", {"drainTo=" + last});
  REQUIRE_FALSE(start("a"));
  system.advance(40s);
  CHECK(bodies(last) == texts{"level", "timer"});
  CHECK(bodies("b").empty());
}

TEST_CASE_FIXTURE(unanswered_move, "drain: after it is cancelled, timers outlast a lost target") {
  SUBCASE("frozen") {}
  SUBCASE("killed") { kill("b"); }
  cancel_drain("a");
  send_delayed("new", property::delay_milliseconds, "5000");
  system.advance(65s);
  CHECK(bodies("a") == texts{"level", "new", "timer"});
}

TEST_CASE_FIXTURE(live_stage, "moves: what a drain has moved survives a power cut of the target") {
  std::string topic = "orders";
  const auto send_back = [&](const char* to, std::int32_t delay_level) {
    topic = to;
    must<send_receipt>(message("moved"));
    must<group_updated>(update_group{{"billing"}, 5});
    commit(1);
    must<send_receipt>(return_messages{{"billing"}, pull("a", "orders", 0, 1), 1, delay_level});
  };
  SUBCASE("a timer") { send_delayed("moved", property::delay_milliseconds, "30000"); }
  SUBCASE("a delay level") { send_delayed("moved", property::delay, "4"); }
  SUBCASE("a retry") { send_back("%RETRY%billing", 1); }
  SUBCASE("a dead letter") { send_back("%DLQ%billing", -1); }
  change({"drainTo=b"});
  for (int step = 0; drain().moved == 0; ++step) {
    REQUIRE(step < 2'000);
    system.advance(10ms);
  }
  power_cut({"a", "b"});
  REQUIRE_FALSE(start("b"));
  system.advance(40s);
  CHECK(bodies("b", topic) == texts{"moved"});
}

TEST_CASE_FIXTURE(live_stage, "moves: a message from another store is synced before its receipt") {
  auto batch = message("moved");
  batch.any_type = true;
  bool is_synced = true;
  SUBCASE("a set-aside message") {
    batch.producer_group.value = tools_group;
    batch.repeated = true;
  }
  SUBCASE("a set-aside half message") { batch.half = batch.repeated = true; }
  SUBCASE("a key of a migration") {
    auto prices = topic_on("a");
    prices.topic = {"prices"};
    prices.attributes = {{cleanup_policy_attribute, compaction_policy}};
    must<topic_changed>(update_topic{prices});
    batch = message("moved", "KEYS\1k\2", "prices");
    batch.producer_group.value = key_copy_group;
  }
  SUBCASE("but not a repeated send") {
    batch.repeated = true;
    is_synced = false;
  }
  const auto receipt = must<send_receipt>(batch);
  const auto store = must<broker_status>(get_broker_status{}).store;
  CHECK((store.log_flushed > receipt.first_position) == is_synced);
}

} // namespace cafmq::timer_moves_test
