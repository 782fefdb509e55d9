#include <algorithm>
#include <caf/event_based_actor.hpp>
#include <doctest/doctest.h>
#include <map>

#include "actors/broker/drain/drain_actor.hpp"
#include "actors/rules/name_rules.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/record.hpp"
#include "messages/errors.hpp"
#include "messages/type_ids.hpp"
#include "runtime/testing/simulation/simulated_cluster.hpp"

namespace cafmq::live_operations_test {

using namespace std::chrono_literals;
using texts = std::vector<std::string>;

/// The brokers "a" and "b". Only "a" has the topic "orders", with one queue.
struct live_stage : simulation::simulated_cluster {
  broker_config config;

  explicit live_stage(broker_role_type role = broker_role_type::async_master) {
    add_name_server("names");
    REQUIRE_FALSE(start("names"));
    config.store = simulation::small_store();
    config.store.max_message_size = 1'000;
    config.broker_role = role;
    config.drain_grace_period = 5s;
    for (const auto* name : {"a", "b"}) {
      add_broker(name, config);
      REQUIRE_FALSE(start(name));
    }
    system.advance(1s);
    topic_config orders;
    orders.topic = {"orders"};
    orders.read_queues = orders.write_queues = 1;
    must<topic_changed>(update_topic{orders});
    system.advance(1s);
  }

  template <class Reply, class Request>
  Reply must(Request request, const std::string& name = "a") {
    const auto reply = system.await<Reply>(broker(name), std::move(request), 10s);
    REQUIRE_MESSAGE(reply, sentence(reply ? caf::error{} : reply.error()));
    return *reply;
  }
  void change(texts assignments, texts resets = {}) {
    must<settings_changed>(change_settings{std::move(assignments), std::move(resets)});
  }
  errc refusal(const change_settings& wanted) {
    const auto done = system.await<settings_changed>(broker("a"), wanted, 10s);
    return done ? errc::none : code_of(done.error());
  }
  void restart() {
    kill("a");
    REQUIRE_FALSE(start("a"));
    system.advance(1s);
  }

  /// The body is its unique key, too, as far as it fits.
  send_batch message(const std::string& body, std::string properties = {},
                     const std::string& topic = "orders") {
    append_property(properties, property::unique_key, body.substr(0, 32));
    byte_block::bytes drafts;
    draft fields{.topic = topic, .body = body, .properties = properties};
    fields.born_timestamp = system.wall_now(); // an older half message would be parked at once
    encode_draft(drafts, fields);
    send_batch batch;
    batch.producer_group = {"producers"};
    batch.topic = {topic};
    batch.drafts = byte_block{std::move(drafts)};
    return batch;
  }
  bool accepts(const send_batch& batch) {
    const auto receipt = system.await<send_receipt>(broker("a"), batch, 10s);
    return receipt && receipt->status == send_status::send_ok;
  }
  bool accepts_bytes(std::size_t count) { return accepts(message(std::string(count, 'x'))); }
  /// Returns the time before the send.
  wall_time_ms send_delayed(const std::string& body, std::string_view by, std::string_view delay) {
    std::string properties;
    append_property(properties, by, delay);
    const auto sent = system.wall_now();
    must<send_receipt>(message(body, properties));
    return sent;
  }

  byte_block pull(const std::string& name, const std::string& topic, std::int64_t from = 0,
                  std::int32_t count = 32) {
    pull_messages request;
    request.group.value = tools_group;
    request.client = {"test"};
    request.topic = {topic};
    request.from = {from};
    request.count_max = count;
    return must<pulled_messages>(request, name).records;
  }
  /// The store times by body, each of which must occur once.
  std::map<std::string, wall_time_ms> stored(const std::string& name,
                                             const std::string& topic = "orders") {
    std::map<std::string, wall_time_ms> found;
    const auto records = pull(name, topic);
    for_each_record(records.span(), [&](const record_view& record) {
      CHECK(found.emplace(record.body, record.store_timestamp).second);
    });
    return found;
  }
  texts bodies(const std::string& name, const std::string& topic = "orders") {
    const auto found = stored(name, topic);
    texts result(found.size());
    std::ranges::transform(found, result.begin(), [](const auto& one) { return one.first; });
    return result;
  }
  void commit(std::int64_t offset) {
    must<offsets_committed>(commit_offsets{{"billing"}, {"test"}, {{{{"orders"}, {0}}, {offset}}}});
  }

  /// The brokers that the route of "orders" shows with this permission.
  texts routed(std::int32_t wanted) {
    system.advance(500ms);
    const auto route = system.ask<topic_route>(name_server("names"), get_topic_route{{"orders"}});
    REQUIRE(route);
    texts found;
    for (const auto& one : route->queues)
      if ((one.perm & wanted) != 0) found.push_back(one.broker.value);
    std::ranges::sort(found);
    return found;
  }
  drain_status drain() { return must<drain_status>(get_drain_status{}); }
  drain_status await_settled() {
    for (int second = 0; second < 20 && !drain().is_settled; ++second)
      system.advance(1s);
    auto status = drain();
    REQUIRE_MESSAGE(status.is_settled, status.problem);
    return status;
  }
};

TEST_CASE_FIXTURE(live_stage, "live settings: maxMessageSize goes up and down") {
  CHECK_FALSE(accepts_bytes(2'000));
  change({"maxMessageSize=200000"});
  CHECK(accepts_bytes(200'000));
  change({"maxMessageSize=100"});
  CHECK(accepts_bytes(100));
  CHECK_FALSE(accepts_bytes(101));
}

TEST_CASE_FIXTURE(live_stage, "live settings: autoCreateTopicEnable") {
  change({"autoCreateTopicEnable=false"});
  CHECK_FALSE(accepts(message("body", {}, "new")));
  change({"autoCreateTopicEnable=true"});
  CHECK(accepts(message("body", {}, "new")));
}

TEST_CASE("live settings: minInSyncReplicas") {
  live_stage s{broker_role_type::sync_master};
  s.config.broker_name = "a";
  s.config.broker_id = 1;
  s.config.broker_role = broker_role_type::slave;
  s.add_broker("replica", s.config);
  REQUIRE_FALSE(s.start("replica"));
  s.system.advance(10s);
  CHECK(s.accepts_bytes(1));
  s.change({"minInSyncReplicas=3"});
  CHECK_FALSE(s.accepts_bytes(1));
  s.change({"minInSyncReplicas=2"});
  CHECK(s.accepts_bytes(1));
}

TEST_CASE_FIXTURE(live_stage, "live settings: brokerPermission shows in the routes") {
  change({"brokerPermission=4"});
  CHECK_FALSE(accepts_bytes(1));
  CHECK(routed(permission::write).empty());
  CHECK(routed(permission::read) == texts{"a"});
  change({}, {"brokerPermission"});
  CHECK(accepts_bytes(1));
  CHECK(routed(permission::write) == texts{"a"});
}

TEST_CASE_FIXTURE(live_stage, "live settings: a change and its reset survive a restart") {
  change({"maxMessageSize=3000"});
  restart();
  CHECK(accepts_bytes(2'000));
  change({}, {"maxMessageSize"});
  restart();
  CHECK(accepts_bytes(1'000));
  CHECK_FALSE(accepts_bytes(2'000));
}

TEST_CASE_FIXTURE(live_stage, "live settings: a fault, a check and a full disk change nothing") {
  CHECK(refusal({{"maxMessageSize=3000", "listenPort=1"}}) == errc::invalid_parameter);
  CHECK(refusal({{"maxMessageSize=3000"}, {}, true}) == errc::none);
  metadata("a").is_failing = true;
  CHECK(refusal({{"maxMessageSize=3000"}}) == errc::io_error);
  metadata("a").is_failing = false;
  CHECK_FALSE(accepts_bytes(2'000));
  change({"deleteFileBatchMax=3"});
  restart();
  CHECK(accepts_bytes(1'000));
  CHECK_FALSE(accepts_bytes(2'000));
}

TEST_CASE_FIXTURE(live_stage, "drain: sends are refused only after drainGracePeriod") {
  change({"drainTo=b"});
  system.advance(3s);
  CHECK(routed(permission::write) == texts{"b"});
  CHECK(routed(permission::read) == texts{"a", "b"});
  CHECK(drain().phase == drain_phase::withdrawing);
  CHECK(accepts_bytes(1));
  system.advance(4s);
  CHECK(drain().phase == drain_phase::closed);
  CHECK_FALSE(accepts_bytes(1));
}

TEST_CASE_FIXTURE(live_stage, "drain: timers and delay levels arrive once and on time") {
  const auto timer = send_delayed("timer", property::delay_milliseconds, "90000");
  const auto level = send_delayed("level", property::delay, "5");
  send_delayed("recalled", property::delay_milliseconds, "90000");
  must<message_recalled>(recall_message{"recalled"});
  change({"drainTo=b"});
  SUBCASE("without a restart") { CHECK(await_settled().moved == 2); }
  SUBCASE("with a restart in the grace period") {
    system.advance(2s);
    restart();
  }
  SUBCASE("with a restart after the move") {
    await_settled();
    restart();
  }
  CHECK(await_settled().delayed == 0);
  CHECK(routed(permission::write) == texts{"b"});
  CHECK(bodies("a").empty());
  kill("a");
  system.advance(100s);
  REQUIRE(bodies("b") == texts{"level", "timer"});
  const auto arrived = stored("b");
  for (const auto late :
       {arrived.at("level") - level - 60'000, arrived.at("timer") - timer - 90'000}) {
    CHECK(late >= 0);
    CHECK(late < 2'000);
  }
}

TEST_CASE_FIXTURE(live_stage, "drain: the retries and dead letters of an offline group move") {
  for (const auto* body : {"dead", "due", "waiting"})
    must<send_receipt>(message(body));
  must<group_updated>(update_group{{"billing"}, 5});
  commit(3);
  std::int64_t offset = 0;
  for (const std::int32_t delay_level : {-1, 1, 5})
    must<send_receipt>(
      return_messages{{"billing"}, pull("a", "orders", offset++, 1), 1, delay_level});
  system.advance(2s);
  change({"drainTo=b"});
  CHECK(await_settled().unread.empty());
  kill("a");
  CHECK(bodies("b", "%DLQ%billing") == texts{"dead"});
  CHECK(bodies("b", "%RETRY%billing") == texts{"due"});
  system.advance(70s);
  CHECK(bodies("b", "%RETRY%billing") == texts{"due", "waiting"});
  CHECK(bodies("b").empty());
}

TEST_CASE_FIXTURE(live_stage, "drain: it waits for open transactions and for consumers") {
  must<send_receipt>(message("plain"));
  auto half = message("half");
  half.half = true;
  const auto waits_at = must<send_receipt>(half).first_offset;
  must<group_updated>(update_group{{"billing"}});
  commit(0);
  change({"drainTo=b"});
  system.advance(10s);
  CHECK(drain().open_transactions == 1);
  CHECK_FALSE(drain().is_settled);
  must<transactions_ended>(
    end_transactions{{"producers"}, {{"half", waits_at, transaction_state::commit}}});
  const auto unread = await_settled().unread;
  REQUIRE(unread.size() == 1);
  CHECK(unread[0].group.value == "billing");
  CHECK(unread[0].messages == 2);
  CHECK(bodies("a") == texts{"half", "plain"});
  commit(2);
  system.advance(2s);
  CHECK(await_settled().unread.empty());
}

TEST_CASE_FIXTURE(live_stage, "drain: only the counts of a leading master settle it") {
  auto duty = broker_duty::pausing;
  drain_status last;
  // Broker "a" with another duty in its status. It is the drain's connector, too.
  const auto host = system.system().spawn([&](caf::event_based_actor* self) -> caf::behavior {
    self->set_default_handler([this, self](caf::scheduled_actor*, caf::message_view& other) {
      self->delegate(caf::actor_cast<caf::actor>(broker("a")), other.move_content_to_message());
      return caf::result<caf::message>{caf::delegated<caf::message>{}};
    });
    return {
      [&](const get_broker_status&) {
        broker_status status;
        status.replication.duty = duty;
        return status;
      },
      [&](const drain_progressed& progress) { last = progress.status; },
      [&](const connect_name_server&) { return name_server_link{name_server("names")}; },
      [&](const connect_broker&) { return broker_link{broker("b")}; },
    };
  });
  config.namesrv_addr = {"names:9876"};
  config.drain_to = "b";
  const auto drainer =
    spawn_drain(system.system(), config, caf::actor_cast<drain_host_handle>(host),
                caf::actor_cast<connector_handle>(host));
  system.advance(10s);
  CHECK(last.phase == drain_phase::closed);
  CHECK(last.problem.empty());
  CHECK_FALSE(last.is_settled);
  duty = broker_duty::leading;
  system.advance(1s);
  CHECK(last.is_settled);
  caf::anon_send_exit(drainer, caf::exit_reason::user_shutdown);
  caf::anon_send_exit(host, caf::exit_reason::user_shutdown);
  system.advance(1s);
}

TEST_CASE_FIXTURE(live_stage, "drain: without its target the broker keeps taking sends") {
  kill("b");
  change({"drainTo=b"});
  system.advance(10s);
  CHECK(drain().phase == drain_phase::preparing);
  CHECK_FALSE(drain().problem.empty());
  CHECK(routed(permission::write) == texts{"a"});
  CHECK(accepts_bytes(1));
  REQUIRE_FALSE(start("b"));
  CHECK(await_settled().problem.empty());
}

TEST_CASE_FIXTURE(live_stage, "drain: after it is cancelled the broker serves as before") {
  change({"drainTo=b"});
  SUBCASE("in the grace period") { system.advance(2s); }
  SUBCASE("when it is settled") { await_settled(); }
  change({}, {"drainTo", "brokerPermission"});
  CHECK(drain().phase == drain_phase::none);
  CHECK(routed(permission::write) == texts{"a", "b"});
  send_delayed("timer", property::delay_milliseconds, "5000");
  system.advance(10s);
  CHECK(bodies("a") == texts{"timer"});
  CHECK(bodies("b").empty());
  CHECK(accepts_bytes(1));
}

} // namespace cafmq::live_operations_test
