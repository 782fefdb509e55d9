#include "actors/rules/definition_rules.hpp"
#include "config/cluster_changes.hpp"
#include "messages/admin/group_changes.hpp"
#include "messages/admin/lag_report.hpp"
#include "messages/operations.hpp"
#include "messages/popping.hpp"
#include "messages/queue_bounds.hpp"
#include "messages/topic_size_limit.hpp"
#include "simulation/live_stage.hpp"

namespace cafmq::group_starts_test {

using namespace live_testing;
using namespace std::chrono_literals;

const local_queue bills{{"bills"}, {0}};

/// Both brokers have the topic "bills", with one queue.
struct start_stage : live_stage {
  int sent = 0;

  start_stage() {
    create({"a", "b"});
    system.advance(70s); // both have joined for good
  }
  void create(const texts& brokers) {
    topic_config made;
    made.topic = bills.topic;
    made.read_queues = made.write_queues = 1;
    if (brokers.size() > 1) made.attributes[whole_cluster_attribute] = "true";
    for (const auto& name : brokers)
      must<topic_changed>(update_topic{made}, name);
  }
  void remove(const texts& brokers) {
    for (const auto& name : brokers)
      must<topic_deleted>(delete_topic{bills.topic}, name);
  }
  /// As a change for the whole cluster, which a stopped broker takes later.
  void set_attribute(const texts& brokers, const char* key, const char* value) {
    for (const auto& name : brokers) {
      auto topic = topic_on(name, "bills");
      apply_missed_changes(topic, {{key, {system.wall_now(), value}}});
      must<topic_changed>(update_topic{topic}, name);
    }
  }
  void send(const std::string& name, int count) {
    for (; count > 0; --count)
      must<send_receipt>(
        message(std::to_string(1'000 + sent++) + std::string(200, 'x'), {}, "bills"), name);
    system.advance(10ms);
  }
  /// The queues lose their first message, so that no group reads them whole.
  void make_old() {
    set_attribute({"a", "b"}, "reserve.time", "60s");
    for (const auto* name : {"a", "b"})
      send(name, 1);
    system.advance(80s);
    REQUIRE(first("b") == 1);
  }
  void visit(const std::string& name, consume_from from = consume_from::group_start,
             message_model model = message_model::clustering) {
    must<group_joined>(
      join_consumer_group{{"audit"}, {"m1"}, model, from, false, {{bills.topic}}, {}}, name);
    system.advance(10ms);
    must<group_left>(leave_consumer_group{{"audit"}, {"m1"}}, name);
  }
  /// Another group consumes all that is sent, far beyond the size limit.
  void pass_through(const std::string& name) {
    must<group_updated>(update_group{{"billing"}}, name);
    for (int round = 0; round < 3; ++round) {
      for (int i = 0; i < 6; ++i)
        static_cast<void>(system.await<send_receipt>(
          broker(name),
          message(std::to_string(1'000 + sent++) + std::string(200, 'x'), {}, "bills"), 10s));
      const auto end = must<queue_bounds>(get_queue_bounds{bills.topic, bills.id}, name).max;
      must<offsets_committed>(commit_offsets{{"billing"}, {"test"}, {{bills, end}}}, name);
      system.advance(25s);
    }
  }
  std::int64_t first(const std::string& name) {
    return must<queue_bounds>(get_queue_bounds{bills.topic, bills.id}, name).min.value;
  }
  std::int64_t offset_on(const std::string& name) {
    return must<committed_offsets>(fetch_offsets{{"audit"}, {bills}}, name)
      .positions.at(0)
      .offset.value;
  }
  std::int32_t popped(const std::string& name, consume_from from) {
    pop_messages request;
    request.group = {"audit"};
    request.client = {"m1"};
    request.topic = bills.topic;
    request.from = from;
    request.suspend = 0ms;
    return static_cast<std::int32_t>(must<popped_messages>(request, name).deliveries.size());
  }
  void set_link(bool is_cut) {
    network.change(process("b"), process("a"), [=](auto& link) { link.is_cut = is_cut; });
  }
};

TEST_CASE_FIXTURE(start_stage, "C12 group starts: a created group gets what is sent from then on") {
  make_old();
  send("a", 2);
  must<group_updated>(update_group{{"audit"}});
  send("a", 3);
  restart();
  SUBCASE("by default") { CHECK(popped("a", consume_from::group_start) == 3); }
  SUBCASE("unless it asks for the last offset") {
    CHECK(popped("a", consume_from::last_offset) == 0);
  }
  SUBCASE("on a broker that was not told") {
    send("b", 4);
    system.advance(15s);
    CHECK(popped("b", consume_from::group_start) == 4);
  }
}

TEST_CASE_FIXTURE(start_stage, "C12 group starts: a short visit starts it on all brokers") {
  make_old();
  system.advance(15s);
  visit("a");
  send("a", 2);
  send("b", 2);
  system.advance(25s);
  CHECK(offset_on("a") == 1);
  CHECK(offset_on("b") == 1);
}

TEST_CASE_FIXTURE(start_stage, "C12 group starts: last means last, on all brokers") {
  send("a", 2);
  send("b", 3);
  visit("a", consume_from::last_offset);
  send("a", 1);
  send("b", 1);
  system.advance(25s);
  CHECK(offset_on("a") == 2);
  CHECK(offset_on("b") == 3);
}

TEST_CASE_FIXTURE(start_stage,
                  "C12 group starts: it holds messages on a broker that it has not seen") {
  set_attribute({"a", "b"}, size_limit_attribute, "2K");
  std::string name = "b";
  bool has_group = true;
  auto model = message_model::clustering;
  SUBCASE("no group") { has_group = false; }
  SUBCASE("running") { visit("a"); }
  SUBCASE("stopped") {
    SUBCASE("clustering") {}
    SUBCASE("broadcasting") { model = message_model::broadcasting; }
    stop("b");
    visit("a", consume_from::group_start, model);
    SUBCASE("and the other one is stopped when it returns") {
      system.advance(1s);
      stop("a");
    }
    SUBCASE("and the other one runs") {}
    REQUIRE_FALSE(start("b"));
    system.advance(runs("a") ? 1s : 11min);
  }
  SUBCASE("added later") {
    SUBCASE("clustering") {}
    SUBCASE("broadcasting") { model = message_model::broadcasting; }
    visit("a", consume_from::group_start, model);
    add(name = "c");
  }
  pass_through(name);
  CHECK((first(name) == 0) == has_group);
}

TEST_CASE_FIXTURE(start_stage, "C12 group starts: it holds a topic that its broker has lacked") {
  remove({"a", "b"});
  system.advance(45s);
  bool holds = true;
  std::string visited = "a";
  SUBCASE("created later") {
    SUBCASE("there") {}
    SUBCASE("on another broker") { visited = "b"; }
    visit(visited);
    system.advance(45s);
    create({"a"});
  }
  SUBCASE("that is on another broker") {
    create({"a"});
    visit("b");
  }
  SUBCASE("but not the next topic of that name") {
    SUBCASE("there") {}
    SUBCASE("on another broker") { visited = "b"; }
    visit(visited);
    create({"a"});
    system.advance(90s);
    remove({"a"});
    system.advance(45s);
    create({"a"});
    holds = false;
  }
  set_attribute({"a"}, size_limit_attribute, "2K");
  pass_through("a");
  CHECK((first("a") == 0) == holds);
}

TEST_CASE_FIXTURE(start_stage, "C12 group starts: what an operator has removed does not return") {
  visit("a");
  system.advance(25s);
  REQUIRE(offset_on("b") == 0);
  for (const auto* name : {"a", "b"}) { // as a slow command
    must<offsets_committed>(remove_group_topic{{"audit"}, bills.topic}, name);
    system.advance(45s);
  }
  CHECK(offset_on("a") == -1);
  CHECK(offset_on("b") == -1);
  for (const auto* name : {"a", "b"}) {
    must<group_deleted>(delete_group{{"audit"}}, name);
    system.advance(45s);
  }
  system.advance(11min);
  for (const auto* name : {"a", "b"})
    CHECK_FALSE(must<group_config>(get_group_config{{"audit"}}, name).settings);
}

TEST_CASE_FIXTURE(start_stage, "C12 group starts: a returning broker waits for missed retentions") {
  set_attribute({"a", "b"}, "reserve.time", "1h");
  send("b", 3);
  stop("b");
  set_attribute({"a"}, "reserve.time", "90d");
  system.advance(61min);
  set_link(true);
  REQUIRE_FALSE(start("b"));
  for (int i = 0; i < 10; ++i) {
    system.advance(i == 0 ? 10ms : 10s);
    CHECK(first("b") == 0);
  }
  SUBCASE("the other broker responds") {
    set_link(false);
    system.advance(15min);
    CHECK(first("b") == 0);
  }
  SUBCASE("it never responds") {
    system.advance(15min);
    CHECK(first("b") == 3);
    CHECK(alert(store_alert::disagreement, "b").sentence.starts_with("broker a does not respond"));
  }
}

} // namespace cafmq::group_starts_test
