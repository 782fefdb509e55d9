#include <caf/send.hpp>
#include <doctest/doctest.h>

#include "messages/admin/broker_status.hpp"
#include "messages/admin/cluster_info.hpp"
#include "support/broker_stage.hpp"

using namespace std::chrono_literals;

namespace cafmq::broker_duty_actor_test {
namespace {

// A broker that is master or slave as its duty keeper says.

struct member : test::broker_stage {
  explicit member(broker_config settings = {}) : broker_stage(std::move(settings)) {
    has_keeper = true;
    start_name_server("ns1:9876");
    start_broker();
  }
  static broker_config slave(std::int64_t id = 1) {
    broker_config config;
    config.broker_id = id;
    return config;
  }
  errc join(const std::string& group) {
    join_consumer_group request;
    request.group = {group};
    request.client = {"c"};
    const auto answer = system.ask<group_joined>(broker, request);
    return answer ? errc::none : code_of(answer.error());
  }
  errc pull(const std::string& topic) {
    pull_messages request;
    request.group = {"g"};
    request.topic = {topic};
    request.count_max = 1;
    request.bytes_max = 1;
    const auto answer = system.ask<pulled_messages>(broker, request);
    return answer ? errc::none : code_of(answer.error());
  }
  broker_route registered() {
    auto info = system.ask<cluster_info>(name_servers.at("ns1:9876"), get_cluster_info{});
    return info && !info->brokers.empty() ? info->brokers.front() : broker_route{};
  }
  /// What the master has, as its slave copies it.
  metadata_copy copy_of(const std::vector<std::string>& topics, const std::string& group) const {
    topics_document of_topics{{7, 1'700'000'000'000}, {}, {}};
    for (const auto& name : topics) {
      auto made = topic(name);
      made.created = 5;
      of_topics.topics.emplace(made.topic, made);
    }
    groups_document of_groups;
    of_groups.groups[{group}] = {};
    group_progress progress{{group}, {{{{topics.front()}, {0}}, {42}}}};
    return {write_topics_json(of_topics), write_groups_json(of_groups), {progress}};
  }
  queue_offset stored_offset(const std::string& group) {
    auto progress = system.ask<group_progress>(metadata, load_offsets{{group}});
    return progress && !progress->offsets.empty() ? progress->offsets.front().offset : no_offset;
  }
};

TEST_CASE_FIXTURE(member,
                  "broker: until it knows its duty it serves nobody and is not registered") {
  CHECK(refusal(batch("orders")) == errc::is_slave);
  CHECK(code_of(create(topic("orders")).error()) == errc::is_slave);
  CHECK(join("g") == errc::is_slave);
  CHECK(pull("TBW102") == errc::is_slave);
  system.advance(1min);
  CHECK(registered().addresses.empty());
  CHECK(seen->stored.empty());
}

TEST_CASE_FIXTURE(member, "broker: a master takes everything, and registers with the id 0") {
  REQUIRE(change(broker_duty::leading, 3));
  CHECK(send(batch("orders")));
  CHECK(join("g") == errc::none);
  CHECK(pull("orders") == errc::none);
  CHECK(registered().addresses == std::map<std::int64_t, std::string>{{0, "broker-a:10911"}});
  CHECK(registered().epoch == 3);
}

TEST_CASE("broker: a slave refuses all that only masters do, and registers with its own id") {
  member stage{member::slave(2)};
  REQUIRE(stage.change(broker_duty::following));
  CHECK(stage.refusal(stage.batch("orders")) == errc::is_slave);
  CHECK(code_of(stage.create(stage.topic("orders")).error()) == errc::is_slave);
  CHECK(stage.join("g") == errc::is_slave);
  CHECK(stage.pull("TBW102") == errc::is_slave);
  CHECK(stage.registered().addresses == std::map<std::int64_t, std::string>{{2, "broker-a:10911"}});
  CHECK(stage.registered().acting == 0);
  auto status = stage.system.ask<broker_status>(stage.broker, get_broker_status{});
  REQUIRE(status);
  CHECK(status->broker_id == 2);
  CHECK(status->replication.behind_bytes == 17);
}

TEST_CASE("broker: a slave serves old messages where that is set") {
  auto config = member::slave();
  config.slave_read_enable = true;
  member stage{config};
  REQUIRE(stage.change(broker_duty::following));
  CHECK(stage.pull("TBW102") == errc::none);
  CHECK(stage.join("g") == errc::is_slave);
  CHECK(stage.on_disk().groups().empty()); // the master decides which groups there are
}

TEST_CASE("broker: a slave sends a consumer whose offset it lacks to the master, unmoved") {
  auto config = member::slave();
  config.slave_read_enable = true;
  member stage{config};
  pull_messages request;
  request.group = {"g"};
  request.topic = {"TBW102"};
  request.from = {20};
  const auto pull_beyond_end = [&] {
    const auto found = stage.system.ask<pulled_messages>(stage.broker, request);
    REQUIRE(found);
    return *found;
  };
  REQUIRE(stage.change(broker_duty::following));
  const auto at_slave = pull_beyond_end();
  CHECK(at_slave.status == pull_status::no_new_message);
  CHECK(at_slave.next == queue_offset{20});
  CHECK(at_slave.suggested_member == 0);
  REQUIRE(stage.change(broker_duty::leading));
  CHECK(pull_beyond_end().status == pull_status::offset_illegal);
}

TEST_CASE(
  "broker: a slave without its master leads groups from copied offsets, and takes no sends") {
  member stage{member::slave()};
  REQUIRE(stage.change(broker_duty::following));
  REQUIRE(
    stage.system.ask<metadata_taken>(stage.host, take_metadata{stage.copy_of({"orders"}, "g")}));
  REQUIRE(stage.change(broker_duty::acting));
  CHECK(stage.join("g") == errc::none);
  REQUIRE(stage.seen->loaded.contains({"g"}));
  REQUIRE(stage.seen->loaded[{"g"}].size() == 1);
  CHECK(stage.seen->loaded[{"g"}].front().offset == queue_offset{42});
  CHECK(stage.pull("orders") == errc::none);
  CHECK(stage.refusal(stage.batch("orders")) == errc::is_slave);
  CHECK(code_of(stage.create(stage.topic("new")).error()) == errc::is_slave);
  CHECK(stage.registered().acting == 1);
  REQUIRE(stage.route("ns1:9876", "orders"));
  CHECK(stage.route("ns1:9876", "orders")->brokers.front().acting == 1);
}

TEST_CASE("broker: when it stops to lead, the last offsets of its groups are stored first") {
  member stage{member::slave()}; // controllers have made it the master
  REQUIRE(stage.change(broker_duty::leading));
  REQUIRE(stage.create(stage.topic("orders")));
  REQUIRE(stage.join("g") == errc::none);
  stage.seen->last_commits = {{{{"orders"}, {0}}, {99}}};
  for (auto next : {broker_duty::pausing, broker_duty::following}) {
    REQUIRE(stage.change(next));
    CHECK(stage.stored_offset("g") == queue_offset{99});
    CHECK(stage.join("g") == errc::is_slave);
    REQUIRE(stage.change(broker_duty::leading));
    CHECK(stage.join("g") == errc::none);
    CHECK(stage.seen->loaded[{"g"}].front().offset == queue_offset{99});
  }
}

TEST_CASE("D12 broker: sends wait while it hands over, and are stored or refused") {
  member stage{member::slave()};
  REQUIRE(stage.change(broker_duty::leading));
  REQUIRE(stage.create(stage.topic("orders")));
  REQUIRE(stage.change(broker_duty::pausing));
  auto first = stage.system.request<send_receipt>(stage.broker, stage.batch("orders"));
  stage.system.send(stage.broker, send_oneway{stage.batch("orders")});
  CHECK_FALSE(first.done());
  REQUIRE(stage.change(broker_duty::leading)); // the other one did not take over
  CHECK(first.succeeded());
  CHECK(stage.seen->stored.size() == 1);
  CHECK(stage.seen->oneway.size() == 1);

  REQUIRE(stage.change(broker_duty::pausing));
  auto second = stage.system.request<send_receipt>(stage.broker, stage.batch("orders"));
  REQUIRE(stage.change(broker_duty::following));
  CHECK(code_of(second.get().error()) == errc::is_slave);
  CHECK(stage.seen->stored.size() == 1);
  CHECK(stage.gauge->used() == 0);
}

TEST_CASE_FIXTURE(member, "broker: sends continue while a handover closes the groups") {
  constexpr int group_count = 300;
  REQUIRE(change(broker_duty::leading));
  REQUIRE(create(topic("orders")));
  REQUIRE(create(topic("bills")));
  for (int i = 0; i < group_count; ++i)
    REQUIRE(join("g" + std::to_string(i)) == errc::none);
  seen->last_commits = {{{{"orders"}, {0}}, {99}}};
  const auto post = [this](const send_batch& one) { caf::anon_send(broker, send_oneway{one}); };
  const auto while_closing = [this](const std::function<void()>& act) {
    seen->groups.front()->attach_functor([act](const caf::error&) { act(); });
    REQUIRE(change(broker_duty::pausing));
  };
  SUBCASE("until all are closed") {
    while_closing([&] { post(batch("orders")); });
    CHECK(seen->oneway.size() == 1);
    system.send(broker, send_oneway{batch("orders")});
    CHECK(seen->oneway.size() == 1);
  }
  SUBCASE("but none overtakes a held send of its topic") {
    auto half = batch("bills");
    half.half = true;
    while_closing([&] {
      for (const auto& one : {half, batch("bills"), batch("orders")})
        post(one);
    });
    REQUIRE(seen->oneway.size() == 1);
    CHECK(seen->oneway.back().topic.value == "orders");
    REQUIRE(change(broker_duty::leading));
    CHECK(seen->oneway.back().topic.value == "bills");
  }
  SUBCASE("unless another master is elected") {
    while_closing([&] {
      caf::anon_send(host, change_duty{broker_duty::following, 0, {}});
      post(batch("orders"));
    });
    CHECK(seen->oneway.empty());
  }
  for (int i = 0; i < group_count; ++i)
    CHECK(stored_offset("g" + std::to_string(i)) == queue_offset{99});
}

TEST_CASE_FIXTURE(member, "D12 broker: a send waits for a hand-over for 3 s at most") {
  REQUIRE(change(broker_duty::leading));
  REQUIRE(change(broker_duty::pausing));
  auto sent = system.request<send_receipt>(broker, batch("orders"));
  system.advance(1s);
  CHECK_FALSE(sent.done());
  system.advance(2s);
  CHECK(code_of(sent.get().error()) == errc::is_slave);
  CHECK(gauge->used() == 0);
}

TEST_CASE("M10 broker: sends that wait for a hand-over count as bytes under way") {
  broker_config config;
  config.store.send_bytes_in_flight_max = 300;
  member stage{config};
  REQUIRE(stage.change(broker_duty::pausing));
  auto first = stage.system.request<send_receipt>(stage.broker, stage.batch("orders"));
  CHECK(stage.refusal(stage.batch("orders")) == errc::system_busy);
  CHECK_FALSE(first.done());
}

TEST_CASE("broker: a slave has the topics and groups of its master, here and on disk") {
  member stage{member::slave()};
  REQUIRE(stage.change(broker_duty::following));
  REQUIRE(stage.system.ask<metadata_taken>(stage.host,
                                           take_metadata{stage.copy_of({"orders", "bills"}, "g")}));
  CHECK(stage.show("orders"));
  CHECK(stage.on_disk().topics().contains({"orders"}));
  REQUIRE(
    stage.system.ask<metadata_taken>(stage.host, take_metadata{stage.copy_of({"bills"}, "g")}));
  CHECK_FALSE(stage.show("orders"));
  CHECK(stage.route("ns1:9876", "bills"));
  REQUIRE(stage.change(broker_duty::leading));
  CHECK(stage.send(stage.batch("bills")));
}

TEST_CASE("broker: a copy of the master's offsets waits until those of its own groups are told") {
  member stage{member::slave()};
  REQUIRE(stage.change(broker_duty::following));
  REQUIRE(
    stage.system.ask<metadata_taken>(stage.host, take_metadata{stage.copy_of({"orders"}, "g")}));
  REQUIRE(stage.change(broker_duty::acting));
  REQUIRE(stage.join("g") == errc::none);
  stage.seen->last_commits = {{{{"orders"}, {0}}, {99}}};
  auto taken =
    stage.system.request<metadata_taken>(stage.host, take_metadata{stage.copy_of({"orders"}, "g")});
  REQUIRE(stage.change(broker_duty::following));
  CHECK_FALSE(taken.done());
  CHECK(stage.stored_offset("g") == queue_offset{99});
  stage.system.advance(2s);
  CHECK(taken.succeeded());
  CHECK(stage.stored_offset("g") == queue_offset{42});
}

TEST_CASE("broker: a new master makes the topics whose messages it has") {
  member stage{member::slave()};
  REQUIRE(stage.change(broker_duty::following));
  stage.seen->stored_queues = {{{"orders"}, {0}}, {{"orders"}, {2}}};
  REQUIRE(stage.change(broker_duty::leading));
  auto made = stage.show("orders");
  REQUIRE(made);
  CHECK(made->read_queues == 3);
  CHECK(stage.on_disk().topics().contains({"orders"}));
}

TEST_CASE("broker: a new master gives a topic the queues whose messages it has") {
  member stage{member::slave()};
  REQUIRE(stage.change(broker_duty::leading));
  REQUIRE(stage.create(stage.topic("orders")));
  const auto queues = stage.show("orders")->read_queues;
  REQUIRE(stage.change(broker_duty::following));
  stage.seen->stored_queues = {{{"orders"}, {queues + 1}}};
  SUBCASE("messages that came after the table") {
    stage.seen->last_stored = INT64_MAX;
    REQUIRE(stage.change(broker_duty::leading));
    CHECK(stage.show("orders")->read_queues == queues + 2);
    CHECK(stage.show("orders")->write_queues == queues + 2);
  }
  SUBCASE("an operator took the queue away") {
    stage.seen->last_stored = 1;
    REQUIRE(stage.change(broker_duty::leading));
    CHECK(stage.show("orders")->read_queues == queues);
  }
}

TEST_CASE_FIXTURE(member,
                  "broker: offsets that groups reached elsewhere reach living groups, too") {
  REQUIRE(change(broker_duty::leading));
  REQUIRE(create(topic("orders")));
  REQUIRE(join("g") == errc::none);
  const group_progress known{{"g"}, {{{{"orders"}, {0}}, {7}}}};
  const group_progress unknown{{"h"}, {{{{"orders"}, {0}}, {8}}}};
  system.send(host, merge_progress{{known, unknown}, false});
  REQUIRE(seen->merged.size() == 1);
  CHECK(seen->merged.front().groups == std::vector{known});
  CHECK(stored_offset("g") == queue_offset{7});
  CHECK(stored_offset("h") == queue_offset{8});
  CHECK(on_disk().groups().contains({"h"}));
}

TEST_CASE("T6: only a master delivers delayed messages") {
  member stage{member::slave()};
  const auto& deliverers = stage.seen->deliverers;
  std::int64_t reign = 0;
  for (const auto other : {broker_duty::following, broker_duty::pausing, broker_duty::acting}) {
    REQUIRE(stage.change(other));
    CHECK(deliverers == 0);
    REQUIRE(stage.change(broker_duty::leading, ++reign));
    CHECK(deliverers == 1);
  }
}

TEST_CASE("broker: a slave hears at once where its master is, and when that has gone") {
  member stage{member::slave()};
  REQUIRE(stage.change(broker_duty::following));
  CHECK(stage.seen->masters.back().empty());
  const auto master = stage.system.spawn_probe();
  const register_broker its{{"DefaultCluster"},        {"broker-a"}, 0, "m:10911", {1, 1},
                            {stage.topic("broker-a")}, "store",      1};
  REQUIRE(stage.system.ask_from<broker_registered>(master, stage.name_servers.at("ns1:9876"), its));
  stage.system.settle();
  CHECK(stage.seen->masters.back() == "m:10911");
  stage.system.kill(master);
  CHECK(stage.seen->masters.back().empty());
}

TEST_CASE("broker: a master that has lost its name to a later reign takes nothing, and stays") {
  member stage{member::slave()};
  REQUIRE(stage.change(broker_duty::leading, 3));
  REQUIRE(stage.send(stage.batch("orders")));
  const auto other = stage.system.spawn_probe();
  const register_broker later{
    {"DefaultCluster"}, {"broker-a"}, 0, "b:10911", {1, 1}, {}, "other", 4};
  REQUIRE(
    stage.system.ask_from<broker_registered>(other, stage.name_servers.at("ns1:9876"), later));
  stage.system.advance(31s);
  CHECK(stage.refusal(stage.batch("orders")) == errc::service_not_available);
  CHECK(stage.registered().addresses.at(0) == "b:10911");
  REQUIRE(stage.change(broker_duty::following, 4));
  CHECK(stage.registered().addresses
        == std::map<std::int64_t, std::string>{{0, "b:10911"}, {1, "broker-a:10911"}});
}

TEST_CASE("broker: members ask the keeper whether it still stands in") {
  member stage{member::slave()};
  auto ended = stage.system.ask<acting_ended>(stage.broker, end_acting{{"broker-a"}, "m:10911"});
  REQUIRE(ended);
  CHECK(ended->has_acted);
}

} // namespace
} // namespace cafmq::broker_duty_actor_test
