#include <doctest/doctest.h>

#include "messages/admin/broker_status.hpp"
#include "messages/admin/settings.hpp"
#include "messages/codec/record.hpp"
#include "messages/send_receipt.hpp"
#include "runtime/testing/simulation/simulated_cluster.hpp"

namespace cafmq::fetches_test {

using namespace std::chrono_literals;

/// The synchronous master "a", and the slave "b", which is not started yet.
struct replica_pair : simulation::simulated_cluster {
  explicit replica_pair(std::int32_t fetches) {
    add_name_server("names");
    REQUIRE_FALSE(start("names"));
    broker_config config;
    config.store = simulation::small_store();
    config.broker_name = "a";
    config.broker_role = broker_role_type::sync_master;
    config.min_in_sync_replicas = 1; // a lone replica goes on
    config.ha_transfer_batch_size = 64 * 1024;
    config.ha_fetches_in_flight = fetches;
    add_broker("a", config);
    config.broker_id = 1;
    config.broker_role = broker_role_type::slave;
    add_broker("b", config);
    run("a");
    send(1); // creates the topic
    system.advance(1s);
  }

  void run(const std::string& name) {
    REQUIRE_FALSE(start(name));
    system.advance(10s);
  }
  simulation::pending<send_receipt> send(std::size_t bytes) {
    const std::string body(bytes, 'x');
    byte_block::bytes drafts;
    encode_draft(drafts, {.topic = "orders", .body = body, .properties = {}});
    send_batch batch;
    batch.topic.value = "orders";
    batch.drafts = byte_block{std::move(drafts)};
    return system.request<send_receipt>(broker("a"), batch);
  }
  std::int64_t log_end(const std::string& name) {
    const auto status = system.ask<broker_status>(broker(name), get_broker_status{});
    REQUIRE(status);
    return status->store.log_max.value;
  }

  /// How many round trips to the slave three sends take that are 1 ms apart.
  int round_trips() {
    change_link("a", "b", [](simulation::link_state& link) { link.latency = 100ms; });
    send(10);
    system.advance(1ms);
    send(10);
    system.advance(1ms);
    const auto last = send(10);
    system.advance(10ms);
    int trips = 0;
    for (; !last.done() && trips < 10; ++trips)
      system.advance(100ms);
    REQUIRE(last.succeeded());
    CHECK(last.get()->status == send_status::send_ok);
    CHECK(log_end("b") == log_end("a"));
    return trips;
  }
};

TEST_CASE("fetches: with several in flight, a send does not wait for earlier acknowledgements") {
  for (const std::int32_t fetches : {1, 3}) {
    replica_pair s{fetches};
    s.run("b");
    CHECK(s.round_trips() == (fetches == 1 ? 2 : 1));
  }
}

TEST_CASE("fetches: a slave catches up across segments and a restart of its master") {
  replica_pair s{3};
  for (int i = 0; i < 100; ++i)
    s.send(30'000);
  s.stop("a");
  s.run("a");
  std::int64_t bytes = 0;
  s.network.watch = [&](auto, auto, const caf::message& sent) {
    if (sent.match_elements<log_piece>())
      bytes += std::ssize(sent.get_as<log_piece>(0).bytes.span());
  };
  s.run("b");
  s.network.watch = nullptr;
  CHECK(s.log_end("a") > 3'000'000);
  CHECK(s.log_end("b") == s.log_end("a"));
  CHECK(bytes <= s.log_end("a")); // nothing was sent twice
}

TEST_CASE("fetches: a lost piece is not acknowledged, and is fetched again") {
  replica_pair s{3};
  s.run("b");
  s.network.loses = [](auto, auto, const caf::message& sent) {
    return sent.match_elements<log_piece>();
  };
  const auto lost = s.send(10);
  s.system.advance(10ms);
  s.network.loses = nullptr;
  CHECK_FALSE(lost.done());
  s.send(10);
  s.system.advance(2s);
  CHECK(lost.done());
  CHECK(s.log_end("b") == s.log_end("a"));
}

TEST_CASE("fetches: two slaves that keep up share the bytes of one read") {
  replica_pair s{3};
  broker_config third;
  third.store = simulation::small_store();
  third.broker_name = "a";
  third.broker_id = 2;
  third.broker_role = broker_role_type::slave;
  s.add_broker("c", third);
  s.run("b");
  s.run("c");
  std::vector<byte_block> pieces;
  s.network.watch = [&](auto, auto, const caf::message& sent) {
    if (sent.match_elements<log_piece>() && !sent.get_as<log_piece>(0).bytes.empty())
      pieces.push_back(sent.get_as<log_piece>(0).bytes);
  };
  s.send(10);
  s.system.advance(1s);
  s.network.watch = nullptr;
  REQUIRE(pieces.size() == 2);
  CHECK(static_cast<const void*>(pieces[0].data()) == static_cast<const void*>(pieces[1].data()));
  CHECK(s.log_end("c") == s.log_end("a"));
}

} // namespace cafmq::fetches_test
