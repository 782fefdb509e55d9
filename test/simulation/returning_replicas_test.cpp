// Replicas that come back with an empty or damaged store.

#include <doctest/doctest.h>

#include "actors/broker/store/truncated_records.hpp"
#include "messages/codec/record.hpp"
#include "messages/type_ids.hpp"
#include "runtime/testing/scenario/virtual/disk_wounds.hpp"
#include "runtime/testing/simulation/simulated_cluster.hpp"

namespace cafmq::returning_replicas_test {

using namespace std::chrono_literals;

/// "a" is the master of "b", and both have one message.
struct replica_pair : simulation::simulated_cluster {
  explicit replica_pair(bool has_controller) {
    add_name_server("names");
    REQUIRE_FALSE(start("names"));
    if (has_controller) {
      add_controller("controller");
      REQUIRE_FALSE(start("controller"));
    }
    broker_config config;
    config.store = simulation::small_store();
    config.store.flush_disk = flush_disk_type::sync_flush;
    config.broker_name = "a";
    config.broker_id = has_controller ? 1 : 0;
    config.broker_role = broker_role_type::sync_master;
    for (const auto* name : {"a", "b"}) {
      add_broker(name, config);
      start_and_wait(name);
      ++config.broker_id;
      if (!has_controller) config.broker_role = broker_role_type::slave;
    }
    send();
  }

  void start_and_wait(const std::string& name, std::chrono::milliseconds wait = 10s) {
    REQUIRE_FALSE(start(name));
    system.advance(wait);
  }

  void send(const std::string& master = "a") {
    byte_block::bytes drafts;
    encode_draft(drafts, {.topic = "orders", .body = "body", .properties = {}});
    send_batch batch;
    batch.topic.value = "orders";
    batch.drafts = byte_block{std::move(drafts)};
    const auto producer = system.spawn_probe();
    system.send_from(producer, broker(master), batch);
    system.advance(10s);
    REQUIRE(producer.received<send_receipt>().size() == 1);
  }

  void damage(const std::string& name) {
    REQUIRE_FALSE(scenario::damage_log(disk(name), 1, system.random()));
  }

  broker_status status(const std::string& name) {
    const auto found = system.ask<broker_status>(broker(name), get_broker_status{});
    REQUIRE(found);
    return *found;
  }
};

TEST_CASE(
  "D24: an empty master gives slaves 3 s to register at a name server that has just come up") {
  for (const bool slave_returns : {true, false}) {
    CAPTURE(slave_returns);
    replica_pair s{false};
    const auto end = s.status("a").store.log_max;
    for (const auto* name : {"names", "a", "b"})
      s.kill(name);
    s.wipe("a");
    s.start_and_wait("a", 5s);
    s.start_and_wait("names", 2s);
    CHECK(s.status("a").replication.duty == broker_duty::joining);
    if (slave_returns) REQUIRE_FALSE(s.start("b"));
    s.system.advance(3s);
    CHECK(s.status("a").replication.duty == broker_duty::leading);
    CHECK(s.status("a").store.log_max == (slave_returns ? end : log_position{}));
  }
}

TEST_CASE("D24: an empty master goes on waiting for a slave that the name servers have forgotten") {
  replica_pair s{false};
  const auto end = s.status("a").store.log_max;
  s.kill("b");
  s.kill("a");
  s.wipe("a");
  s.start_and_wait("a");
  for (const auto* name : {"names", "a"}) {
    s.kill(name);
    s.start_and_wait(name);
  }
  CHECK(s.status("a").replication.duty == broker_duty::joining);
  s.start_and_wait("b");
  CHECK(s.status("a").replication.duty == broker_duty::leading);
  CHECK(s.status("a").store.log_max == end);
}

TEST_CASE("D24: the longest log wins, also behind a record that all replicas have damaged") {
  replica_pair s{true};
  s.damage("a");
  s.damage("b");
  s.send();
  s.kill("a");
  s.system.advance(10s);
  s.start_and_wait("a");
  s.send("b");
  s.kill("a");
  s.send("b");
  const auto end = s.status("b").store.log_max;
  s.power_cut({"b"});
  s.start_and_wait("a");
  s.start_and_wait("b", 60s);
  CHECK(s.status("b").replication.duty == broker_duty::leading);
  CHECK(s.status("a").store.log_max == end);
}

TEST_CASE("D24: a damaged replica sets nothing aside that its master has") {
  for (const bool is_master_damaged : {false, true}) {
    CAPTURE(is_master_damaged);
    replica_pair s{true};
    s.damage("b");
    if (is_master_damaged) s.damage("a");
    s.send();
    s.power_cut({"a", "b"});
    REQUIRE_FALSE(s.start("a"));
    s.start_and_wait("b", 60s);
    s.send();
    CHECK(s.status("a").replication.duty == broker_duty::leading);
    CHECK(s.status("b").store.log_max == s.status("a").store.log_max);
    for (const auto* name : {"a", "b"})
      CHECK(truncated_files(s.disk(name))->empty());
  }
}

} // namespace cafmq::returning_replicas_test
