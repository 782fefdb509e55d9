#include <doctest/doctest.h>

#include "messages/admin/broker_status.hpp"
#include "messages/codec/record.hpp"
#include "messages/errors.hpp"
#include "messages/send_receipt.hpp"
#include "runtime/testing/simulation/simulated_cluster.hpp"

namespace cafmq::minimum_replicas_test {

using namespace std::chrono_literals;

/// Three replicas; "a" is the master.
struct replica_set : simulation::simulated_cluster {
  replica_set(bool has_controller, std::int32_t minimum) {
    add_name_server("names");
    REQUIRE_FALSE(start("names"));
    if (has_controller) {
      add_controller("controller");
      REQUIRE_FALSE(start("controller"));
    }
    broker_config config;
    config.store = simulation::small_store();
    config.broker_name = "a";
    config.broker_id = has_controller ? 1 : 0;
    config.broker_role = broker_role_type::sync_master;
    config.min_in_sync_replicas = minimum;
    for (const auto* name : {"a", "b", "c"}) {
      add_broker(name, config);
      REQUIRE_FALSE(start(name));
      system.advance(10s);
      ++config.broker_id;
      if (!has_controller) config.broker_role = broker_role_type::slave;
    }
  }

  bool is_acknowledged() {
    byte_block::bytes drafts;
    encode_draft(drafts, {.topic = "orders", .body = "body", .properties = {}});
    send_batch batch;
    batch.topic.value = "orders";
    batch.drafts = byte_block{std::move(drafts)};
    const auto producer = system.spawn_probe();
    system.send_from(producer, broker("a"), batch);
    system.advance(10s);
    const auto receipts = producer.received<send_receipt>();
    return !receipts.empty() && receipts.front().status == send_status::send_ok;
  }

  store_status store() {
    return system.ask<broker_status>(broker("a"), get_broker_status{})->store;
  }
};

TEST_CASE("D20: below minInSyncReplicas no send is acknowledged, and new ones are not stored") {
  for (const bool has_controller : {false, true})
    for (const std::int32_t minimum : {2, 3}) {
      CAPTURE(has_controller);
      CAPTURE(minimum);
      replica_set s{has_controller, minimum};
      CHECK(s.is_acknowledged());
      if (minimum == 2) {
        s.kill("c");
        s.system.advance(10s);
        CHECK(s.is_acknowledged());
      }
      s.freeze("b");
      CHECK_FALSE(s.is_acknowledged()); // in flight while the replica drops out
      const auto before = s.store();
      CHECK(before.refusal.find("minInSyncReplicas") != std::string::npos);
      CHECK_FALSE(s.is_acknowledged());
      CHECK(s.store().log_max == before.log_max);
      s.freeze("b", false);
      s.system.advance(30s);
      CHECK(s.is_acknowledged());
    }
}

} // namespace cafmq::minimum_replicas_test
