#include <doctest/doctest.h>

#include "actors/broker/store/store_view.hpp"
#include "messages/admin/broker_status.hpp"
#include "messages/admin/controller_set.hpp"
#include "messages/admin/controller_status.hpp"
#include "messages/admin/group_changes.hpp"
#include "messages/admin/setting_changes.hpp"
#include "messages/admin/topic_changes.hpp"
#include "messages/admin/topic_configs.hpp"
#include "messages/choosing_members.hpp"
#include "messages/codec/record.hpp"
#include "messages/errors.hpp"
#include "messages/groups.hpp"
#include "messages/operations.hpp"
#include "messages/replica_state.hpp"
#include "messages/send_receipt.hpp"
#include "runtime/testing/simulation/simulated_cluster.hpp"

namespace cafmq::quorum_test {

using namespace std::chrono_literals;
using std::chrono::milliseconds;

/// The replicas "1", "2" and "3" of broker "a", with a controller. "1" is the master.
struct three_replicas : simulation::simulated_cluster {
  explicit three_replicas(const std::function<void(broker_config&)>& adjust = {}) {
    add_name_server("names");
    add_controller("controller");
    REQUIRE_FALSE(start("names"));
    REQUIRE_FALSE(start("controller"));
    broker_config config;
    config.store = simulation::small_store();
    config.broker_name = "a";
    config.broker_role = broker_role_type::sync_master;
    config.min_in_sync_replicas = 2;
    if (adjust) adjust(config);
    for (config.broker_id = 1; config.broker_id <= 3; ++config.broker_id) {
      add_broker(std::to_string(config.broker_id), config);
      REQUIRE_FALSE(start(std::to_string(config.broker_id)));
      system.advance(5s);
    }
    REQUIRE(agreed().in_sync.size() == 3);
    REQUIRE(is_acknowledged());
  }

  reign agreed() {
    return system.ask<controller_status>(controller("controller"), get_controller_status{})
      ->reigns.at(0);
  }
  std::string master() { return std::to_string(agreed().master); }

  template <class Response, class Request>
  caf::expected<Response> within(milliseconds limit, Request request) {
    if (!runs(master())) {
      system.advance(limit);
      return make_error(errc::broker_not_exist, "the master is not running");
    }
    const auto pending = system.request<Response>(broker(master()), std::move(request));
    system.advance(limit);
    return pending.done() ? pending.get() : make_error(errc::request_timeout, "no response");
  }
  bool is_acknowledged(milliseconds limit = 100ms) {
    byte_block::bytes drafts;
    encode_draft(drafts, {.topic = "orders", .body = "body", .properties = {}});
    send_batch batch;
    batch.topic.value = "orders";
    batch.drafts = byte_block{std::move(drafts)};
    const auto receipt = within<send_receipt>(limit, batch);
    const bool is_ok = receipt && receipt->status == send_status::send_ok;
    acknowledged += is_ok ? 1 : 0;
    return is_ok;
  }
  /// A producer tries again and again.
  bool resumes_within(milliseconds limit) {
    for (; limit > 0ms; limit -= 100ms)
      if (is_acknowledged()) return true;
    return false;
  }
  bool has_all_acknowledged() {
    return within<queue_bounds>(100ms, get_queue_bounds{{"orders"}, {0}})->max.value
           >= acknowledged;
  }
  void cut(const std::string& one, const std::string& other, bool is_cut = true) {
    change_link(one, other, [=](auto& link) { link.is_cut = is_cut; });
    change_link(other, one, [=](auto& link) { link.is_cut = is_cut; });
  }

  std::int64_t acknowledged = 0;
};

TEST_CASE("D30: a frozen slave delays no send, unless all must be waited for") {
  const auto delays_sends = [](three_replicas&& s) {
    s.freeze("3");
    return !s.is_acknowledged();
  };
  CHECK_FALSE(delays_sends(three_replicas{}));
  CHECK_FALSE(delays_sends(three_replicas{[](auto& one) { one.min_in_sync_replicas = 1; }}));
  CHECK(delays_sends(three_replicas{[](auto& one) { one.min_in_sync_replicas = 3; }}));
  CHECK(delays_sends(three_replicas{[](auto& one) { one.all_ack_in_sync_state_set = true; }}));
}

TEST_CASE("D30: the slave that has the acknowledged messages is elected") {
  for (const std::string lagging : {"2", "3"}) {
    three_replicas s;
    s.cut("1", lagging);
    for (int i = 0; i < 5; ++i)
      REQUIRE(s.is_acknowledged());
    s.kill("1");
    s.system.advance(100ms);
    CHECK(s.master() == (lagging == "2" ? "3" : "2"));
    CHECK(s.resumes_within(500ms));
    CHECK(s.has_all_acknowledged());
  }
}

TEST_CASE("a deletion that a cut-off master cannot confirm takes no message") {
  three_replicas s;
  for (const auto* slave : {"2", "3"})
    s.cut("1", slave);
  CHECK(code_of(s.within<topic_deleted>(10s, delete_topic{{"orders"}}).error())
        == errc::outcome_unknown);
  REQUIRE(s.master() != "1");
  CHECK(s.stored("1")->deletions().log_ends.empty());
  for (const auto* slave : {"2", "3"})
    s.cut("1", slave, false);
  s.system.advance(10s);
  REQUIRE(s.is_acknowledged());
  CHECK(s.stored("1")->read_body({{"orders"}, {0}}, {0}));
  CHECK(s.system.ask<topic_configs>(s.broker("1"), get_topic_configs{{"orders"}}));
}

TEST_CASE("the next master completes a deletion that is in its log") {
  three_replicas s;
  for (const auto* slave : {"2", "3"})
    s.change_link(slave, "1", [](auto& link) { link.is_cut = true; });
  CHECK_FALSE(s.within<topic_deleted>(50ms, delete_topic{{"orders"}}));
  s.kill("1");
  s.system.advance(10s);
  for (const auto* replica : {"2", "3"})
    CHECK(s.stored(replica)->max({{"orders"}, {0}}).value == 0);
  CHECK(s.is_acknowledged()); // which creates it again
}

TEST_CASE("a timer that is due while a deletion waits does not bring its topic back") {
  three_replicas s;
  byte_block::bytes drafts;
  encode_draft(drafts, {.topic = "orders", .body = "body", .properties = "DELAY\0011\002"});
  send_batch batch;
  batch.topic.value = "orders";
  batch.drafts = byte_block{std::move(drafts)};
  REQUIRE(s.within<send_receipt>(700ms, batch));
  for (const auto* slave : {"2", "3"})
    s.freeze(slave);
  CHECK_FALSE(s.within<topic_deleted>(600ms, delete_topic{{"orders"}}));
  for (const auto* slave : {"2", "3"})
    s.freeze(slave, false);
  s.system.advance(5s);
  CHECK(code_of(s.within<topic_configs>(1ms, get_topic_configs{{"orders"}}).error())
        == errc::topic_not_exist);
}

TEST_CASE("D30: one slave alone is not elected while the other may have more") {
  three_replicas s;
  s.cut("1", "3");
  REQUIRE(s.is_acknowledged());
  s.freeze("2");
  s.kill("1");
  s.system.advance(60s);
  CHECK(s.master() == "1");
  s.freeze("2", false);
  CHECK(s.resumes_within(2s));
  CHECK(s.master() == "2");
}

TEST_CASE("D31: slaves that were both away can be elected without their master") {
  for (const auto away : {4s, 120s}) {
    three_replicas s;
    s.freeze("2");
    s.freeze("3");
    CHECK_FALSE(s.is_acknowledged(away));
    s.kill("1");
    s.freeze("2", false);
    s.freeze("3", false);
    CHECK(s.resumes_within(3s));
    CHECK(s.has_all_acknowledged());
  }
}

/// A remoting consumer that locks the first queue.
struct orderly_member {
  three_replicas& cluster;
  client_id client;
  simulation::probe probe = cluster.system.spawn_probe();

  void join() {
    join_consumer_group request;
    request.group = {"billing"};
    request.client = client;
    request.subscriptions = {{{"orders"}, "*", 0}};
    request.sharing.strategy = choosing_strategy;
    cluster.system.send_from(probe, cluster.broker(cluster.master()), request);
    cluster.system.advance(500ms);
    REQUIRE(probe.last<group_joined>());
  }
  bool locks_within(milliseconds limit) {
    cluster.system.send_from(probe, cluster.broker(cluster.master()),
                             lock_queues{{"billing"}, client, {{{"orders"}, {0}}}});
    cluster.system.advance(limit);
    const auto held = probe.last<locked_queues>();
    return held && !held->queues.empty();
  }
};

TEST_CASE("O3: a lock that a master grants without its slaves survives its failure") {
  three_replicas s;
  orderly_member first{s, {"first"}};
  first.join();
  s.kill("2");
  s.kill("3");
  REQUIRE(first.locks_within(12s));
  CHECK(s.agreed().in_sync.size() == 1);
  s.kill("1");
  for (const auto* one : {"2", "3", "1"}) {
    REQUIRE_FALSE(s.start(one));
    s.system.advance(4s);
  }
  orderly_member second{s, {"second"}};
  second.join();
  CHECK_FALSE(second.locks_within(1s));
  s.system.advance(60s);
  second.join();
  CHECK(second.locks_within(1s));
}

TEST_CASE("O3: no lock is granted while a replica without it can be elected") {
  three_replicas s;
  orderly_member member{s, {"first"}};
  member.join();
  std::pair<std::string, std::string> link{"2", "3"};
  SUBCASE("no replica reaches another") {}
  SUBCASE("the master is isolated") { link = {"1", "controller"}; }
  const auto cut_all = [&](bool is_cut) {
    s.cut("1", "2", is_cut);
    s.cut("1", "3", is_cut);
    s.cut(link.first, link.second, is_cut);
  };
  cut_all(true);
  CHECK_FALSE(member.locks_within(20s));
  cut_all(false);
  REQUIRE(s.resumes_within(30s));
  member.join();
  CHECK(member.locks_within(1s));
}

TEST_CASE("O3: slaves that run but cannot copy leave the in-sync set for a new lock") {
  three_replicas s;
  for (const auto* one : {"2", "3"})
    s.disk(one).now.bytes_left = 0;
  orderly_member member{s, {"first"}};
  member.join();
  CHECK_FALSE(member.locks_within(32s));
  CHECK(s.agreed().in_sync.size() == 1);
  CHECK(member.locks_within(1s));
  for (const auto* one : {"2", "3"})
    s.disk(one).now.bytes_left = -1;
  CHECK(s.resumes_within(30s));
}

TEST_CASE("O3: locks are granted when all disks are full") {
  for (const int percent : {92, 99}) {
    three_replicas s;
    for (const auto* one : {"2", "3", "1"})
      s.disk(one).now.used_percent = percent;
    s.system.advance(45s);
    REQUIRE_FALSE(s.is_acknowledged());
    orderly_member member{s, {"first"}};
    member.join();
    CHECK(member.locks_within(percent == 92 ? 1s : 7s));
  }
}

TEST_CASE("a master whose slaves are full notices that its own disk has filled") {
  three_replicas s;
  const auto reports_own_disk = [&] {
    return s.system.ask<broker_status>(s.broker("1"), get_broker_status{})
      ->store.refusal.starts_with("disk full: the disk of " + s.disk("1").description());
  };
  s.disk("2").now.used_percent = s.disk("3").now.used_percent = 99;
  s.system.advance(45s);
  REQUIRE_FALSE(s.is_acknowledged());
  REQUIRE_FALSE(reports_own_disk());
  s.disk("1").now.used_percent = 99;
  s.system.advance(45s);
  CHECK(reports_own_disk());
}

TEST_CASE("D31: a master that cannot do its job is replaced once, within five seconds") {
  three_replicas s;
  SUBCASE("no slaves") {
    s.cut("1", "2");
    s.cut("1", "3");
  }
  SUBCASE("no responses of the controllers") {
    s.change_link("controller", "1", [](auto& link) { link.is_cut = true; });
    s.system.advance(2s); // its lease
  }
  SUBCASE("a full disk") { s.disk("1").now.bytes_left = 0; }
  SUBCASE("a stalled disk") { s.stall_disk("1", 1h); }
  s.is_acknowledged(); // it may meet the fault only now
  CHECK(s.resumes_within(4'500ms));
  const auto elected = s.agreed();
  CHECK(elected.master != 1);
  s.system.advance(60s);
  CHECK(s.agreed().epoch == elected.epoch);
  CHECK(s.is_acknowledged());
  CHECK(s.has_all_acknowledged());
}

TEST_CASE("D31: an asynchronous master with a full disk hands over, and loses nothing") {
  three_replicas s{[](auto& one) {
    one.broker_role = broker_role_type::async_master;
    one.min_in_sync_replicas = 1;
  }};
  s.disk("1").now.used_percent = 99;
  s.system.advance(20s);
  CHECK(s.master() != "1");
  CHECK(s.is_acknowledged());
  CHECK(s.has_all_acknowledged());
}

TEST_CASE("D31: equally faulty replicas do not take turns") {
  three_replicas s;
  const auto before = s.agreed().epoch;
  SUBCASE("no replica reaches another") {
    s.cut("1", "2");
    s.cut("1", "3");
    s.cut("2", "3");
  }
  SUBCASE("all disks are full") {
    for (const auto* one : {"2", "3", "1"}) {
      s.disk(one).now.used_percent = 99;
      s.system.advance(15s);
    }
  }
  CHECK_FALSE(s.resumes_within(30s));
  CHECK(s.agreed().epoch == before);
}

TEST_CASE("D31: a controller leader that hears no replica makes way for one that does") {
  simulation::simulated_cluster s;
  const std::vector<std::string> controllers{"c1", "c2", "c3"};
  for (const auto& one : controllers)
    s.add_controller(one);
  s.add_name_server("names");
  broker_config config;
  config.store = simulation::small_store();
  config.broker_name = "a";
  config.broker_id = 1;
  config.min_in_sync_replicas = 1;
  s.add_broker("a", config);
  for (const auto* one : {"c1", "c2", "c3", "names", "a"})
    REQUIRE_FALSE(s.start(one));
  s.system.advance(10s);
  const auto status = [&] {
    return *s.system.ask<controller_status>(s.controller("c1"), get_controller_status{});
  };
  const auto before = status();
  s.change_link("a", "c" + std::to_string(before.leader), [](auto& link) { link.is_cut = true; });
  s.system.advance(2s);
  const auto after = status();
  CHECK(after.leader != before.leader);
  s.system.advance(60s);
  CHECK(status().term == after.term);
  CHECK(status().reigns == before.reigns);
  CHECK(s.system.ask<broker_status>(s.broker("a"), get_broker_status{})->store.accepts_messages);
}

TEST_CASE("D32: a change without a quorum takes effect, and is not confirmed until it has one") {
  three_replicas s;
  s.kill("2");
  s.kill("3");
  s.system.advance(5s);
  topic_config topic;
  topic.topic.value = "prices";
  const auto outcomes = [&] {
    const auto code = [](const auto& result) {
      return result ? errc::none : code_of(result.error());
    };
    const change_settings settings{{"store.fileReservedTime=2160"}};
    const auto changed =
      s.system.request<settings_changed>(caf::actor_cast<broker_handle>(s.broker("1")), settings);
    return std::vector{code(s.within<topic_changed>(2s, update_topic{topic})),
                       code(s.within<group_updated>(2s, update_group{{"billing"}, 3})),
                       code(changed.get())};
  };
  CHECK(outcomes() == std::vector(3, errc::outcome_unknown));
  CHECK(outcomes() == std::vector(3, errc::outcome_unknown)); // although nothing changes now
  CHECK(code_of(s.within<topic_changed>(2s, update_topic{topic, true}).error())
        == errc::outcome_unknown);
  CHECK(s.within<group_updated>(10ms, update_group{{"billing"}})->settings.retry_times_max == 3);
  REQUIRE_FALSE(s.start("2"));
  s.system.advance(5s);
  CHECK(outcomes() == std::vector(3, errc::none));
}

TEST_CASE("D30: the controllers list a stopped replica until an operator forgets it") {
  three_replicas s;
  const auto listed = [&] {
    std::string result;
    const auto listing = s.system.ask<replica_listing>(s.controller("controller"), list_replicas{});
    for (const auto& one : listing->brokers.at(0).replicas)
      result += std::to_string(one.id) + (one.is_running ? "+" : "-");
    return result;
  };
  const auto forget = [&] {
    return static_cast<bool>(s.system.ask<reign>(s.controller("controller"), forget_reign{{"a"}}));
  };
  CHECK_FALSE(forget());
  s.kill("3");
  s.kill("controller");
  REQUIRE_FALSE(s.start("controller"));
  s.system.advance(10s);
  CHECK(listed() == "1+2+3-");
  CHECK(forget());
  CHECK(listed() == "1+2+");
  CHECK(s.is_acknowledged());
}

TEST_CASE("D30: two slaves that have restarted elect a master without the old one") {
  three_replicas s;
  s.kill("2");
  s.kill("3");
  s.system.advance(3s);
  s.kill("1");
  REQUIRE_FALSE(s.start("2"));
  CHECK_FALSE(s.resumes_within(10s));
  REQUIRE_FALSE(s.start("3"));
  CHECK(s.resumes_within(5s));
  CHECK(s.has_all_acknowledged());
}

TEST_CASE("D30: a second process with a replica's id disturbs nobody, and is told why") {
  three_replicas s;
  const auto before = s.agreed();
  for (const std::int64_t id : {1, 2}) {
    broker_config config;
    config.store = simulation::small_store();
    config.broker_name = "a";
    config.broker_id = id;
    const auto twin = "twin " + std::to_string(id);
    s.add_broker(twin, config);
    REQUIRE_FALSE(s.start(twin));
    for (int round = 0; round < 50; ++round)
      REQUIRE(s.is_acknowledged());
    CHECK(s.agreed() == before);
    const auto status = s.system.ask<broker_status>(s.broker(twin), get_broker_status{});
    CHECK(status->replication.problems.at(0).find("another brokerId") != std::string::npos);
  }
}

} // namespace cafmq::quorum_test
