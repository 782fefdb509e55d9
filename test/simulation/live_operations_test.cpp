#include <caf/event_based_actor.hpp>

#include "actors/broker/drain/drain_actor.hpp"
#include "actors/rules/drain_rules.hpp"
#include "messages/admin/group_changes.hpp"
#include "messages/admin/offset_reset.hpp"
#include "messages/admin/recall.hpp"
#include "messages/admin/route_changes.hpp"
#include "messages/queue_bounds.hpp"
#include "messages/transactions.hpp"
#include "simulation/live_stage.hpp"

namespace cafmq::live_operations_test {

using namespace live_testing;
using namespace std::chrono_literals;

TEST_CASE_FIXTURE(live_stage, "live settings: maxMessageSize goes up and down") {
  CHECK_FALSE(accepts_bytes(2'000));
  change({"maxMessageSize=200000"});
  CHECK(accepts_bytes(200'000));
  change({"maxMessageSize=100"});
  CHECK(accepts_bytes(100));
  CHECK_FALSE(accepts_bytes(101));
}

TEST_CASE_FIXTURE(live_stage, "drain: a broker with a static topic is refused") {
  auto shuffle = topic_on("a");
  shuffle.topic = {"shuffle"};
  shuffle.attributes[static_mapping_attribute] = "{}";
  must<topic_changed>(update_topic{shuffle});
  CHECK(refusal({{"drainTo=b"}}) == errc::invalid_parameter);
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

TEST_CASE_FIXTURE(live_stage, "drain: a move counts only when a slave of the target has it") {
  config.broker_name = "b";
  config.broker_id = 1;
  config.broker_role = broker_role_type::slave;
  add("replica");
  system.advance(10s);
  must<send_receipt>(message("dead"));
  must<group_updated>(update_group{{"billing"}, 5});
  commit(1);
  must<send_receipt>(return_messages{{"billing"}, pull("a", "orders", 0, 1), 1, -1});
  send_delayed("timer", property::delay_milliseconds, "120000");
  change({"drainTo=b"});
  for (int step = 0; step < 1'000 && drain().phase != drain_phase::closed; ++step)
    system.advance(10ms);
  const auto check_that_it_waits = [&] {
    system.advance(30s);
    REQUIRE(drain().phase == drain_phase::closed);
    CHECK(drain().moved == 0);
    CHECK_FALSE(drain().is_settled);
  };
  SUBCASE("the slave is frozen") {
    freeze("replica");
    check_that_it_waits();
    freeze("replica", false);
  }
  SUBCASE("the slave is killed, and its master loses its disk") {
    kill("replica");
    check_that_it_waits();
    kill("b");
    wipe("b");
    REQUIRE_FALSE(start("replica"));
    REQUIRE_FALSE(start("b"));
  }
  SUBCASE("the slave is stopped, and then forgotten") {
    stop("replica");
    check_that_it_waits();
    system.send(name_server("names"),
                unregister_broker{{config.broker_cluster_name}, {"b"}, 1, address("replica")});
  }
  system.advance(20s);
  await_settled();
  kill("a");
  system.advance(120s);
  CHECK(bodies("b") == texts{"timer"});
  CHECK(bodies("b", "%DLQ%billing") == texts{"dead"});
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
    spawn_drain(system.system(), config, caf::actor_cast<local_broker_handle>(host),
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

TEST_CASE_FIXTURE(live_stage, "drain: what moves back and forth arrives once") {
  for (const auto* body : {"dead", "due", "waiting"})
    must<send_receipt>(message(body));
  must<group_updated>(update_group{{"billing"}, 5});
  commit(3);
  std::int64_t offset = 0;
  for (const std::int32_t delay_level : {-1, 1, 8})
    must<send_receipt>(
      return_messages{{"billing"}, pull("a", "orders", offset++, 1), 1, delay_level});
  for (const auto* body : {"timer", "recalled"})
    send_delayed(body, property::delay_milliseconds, "200000");
  system.advance(2s);
  for (const std::string from : {"a", "b", "a"}) {
    change_on(from, {from == "a" ? "drainTo=b" : "drainTo=a"});
    CHECK(await_settled(from).moved == 5);
    system.advance(2s);
    cancel_drain(from);
    restart();
  }
  must<message_recalled>(recall_message{"recalled"}, "b");
  system.advance(250s);
  const auto unread = [&](const std::string& name, const std::string& topic) {
    const auto known = must<committed_offsets>(fetch_offsets{{"billing"}, {{{topic}, {0}}}}, name);
    const auto records = pull(name, topic, known.positions.at(0).offset.value);
    texts found;
    for_each_record(records.span(), [&](const record_view& one) { found.emplace_back(one.body); });
    return found;
  };
  CHECK(unread("b", "orders") == texts{"timer"});
  CHECK(unread("b", "%DLQ%billing") == texts{"dead"});
  CHECK(unread("b", "%RETRY%billing") == texts{"due", "waiting"});
  for (const auto* topic : {"orders", "%DLQ%billing", "%RETRY%billing"})
    CHECK_MESSAGE(unread("a", topic).empty(), topic);
}

TEST_CASE_FIXTURE(live_stage, "drain: it follows a target that is drained itself") {
  add("c");
  send_delayed("timer", property::delay_milliseconds, "40000");
  change({"drainTo=b"});
  system.advance(2s);
  change_on("b", {"drainTo=c"});
  for (const auto* name : {"a", "b"})
    await_settled(name);
  for (const auto* name : {"a", "b"})
    stop(name);
  system.advance(40s);
  CHECK(bodies("c") == texts{"timer"});
}

TEST_CASE_FIXTURE(live_stage, "drain: the last broker that accepts sends stays open") {
  change({"drainTo=b"});
  system.advance(2s);
  SUBCASE("the target is drained into it") { change_on("b", {"drainTo=a"}); }
  SUBCASE("the target is closed") { change_on("b", {"brokerPermission=4"}); }
  SUBCASE("the target stops") { stop("b"); }
  SUBCASE("the target's disk is full") {
    disk("b").now.bytes_left = 0;
    disk("b").now.used_percent = 100;
    CHECK_FALSE(system.await<send_receipt>(broker("b"), message("refused"), 1s));
  }
  system.advance(20s);
  CHECK(drain().phase == drain_phase::preparing);
  CHECK_FALSE(drain().problem.empty());
  CHECK(routed(permission::write).at(0) == "a");
  CHECK(accepts_bytes(1));
}

TEST_CASE_FIXTURE(live_stage, "drain: it waits for a group that has only read another broker") {
  add("c");
  const local_queue queue{{"orders"}, {0}};
  must<topic_changed>(update_topic{topic_on("a")}, "c");
  must<offsets_committed>(reset_offsets{{"audit"}, {{queue, {0}}}}, "c");
  must<send_receipt>(message("plain"));
  must<group_updated>(update_group{{"billing"}});
  commit(1);
  kill("c");
  change({"drainTo=b"});
  system.advance(10s);
  CHECK_FALSE(drain().is_settled);
  CHECK(drain().problem.starts_with("the groups of broker c are unknown"));
  REQUIRE_FALSE(start("c"));
  const auto unread = await_settled().unread;
  REQUIRE(unread.size() == 1);
  CHECK(unread[0].group.value == "audit");
  CHECK(unread[0].messages == 1);
  for (const auto* name : {"a", "b"})
    CHECK(
      must<committed_offsets>(fetch_offsets{{"audit"}, {queue}}, name).positions.at(0).offset.value
      == 0);
}

TEST_CASE_FIXTURE(live_stage, "parked transactions: no later change prevents their commit") {
  change({"transactionTimeOut=100", "transactionCheckInterval=1000", "transactionCheckMax=1",
          "fileReservedTime=1"});
  auto topic = topic_on("a");
  auto wide = topic;
  wide.read_queues = wide.write_queues = 4;
  must<topic_changed>(update_topic{wide});
  auto half = message("parked");
  half.half = true;
  half.queue = {3};
  must<send_receipt>(half);
  move_clock("a", 2h);
  system.advance(2min + 70s); // the broker waits two minutes for a producer
  REQUIRE(bodies("a", std::string{parked_topic}) == texts{"parked"});
  topic.perm = permission::read;
  topic.attributes["message.type"] = "FIFO";
  must<topic_changed>(update_topic{topic});
  change({"maxMessageSize=1", "brokerPermission=4"});
  const end_transactions decision{{std::string{transaction_group}},
                                  {{"parked", {0}, transaction_state::commit}}};
  for (int attempt = 0; attempt < 2; ++attempt)
    CHECK(must<transactions_ended>(decision).ends == std::vector{transaction_end::committed});
  CHECK(bodies("a") == texts{"parked"});
}

struct expiring_stage : live_stage {
  expiring_stage() {
    auto topic = topic_on("a");
    topic.attributes["reserve.time"] = "60s";
    must<topic_changed>(update_topic{topic});
    for (const auto* body : {"read", "one", "two"})
      must<send_receipt>(message(body));
    must<group_updated>(update_group{{"billing"}});
    commit(1);
  }
};

TEST_CASE_FIXTURE(expiring_stage, "drops: they are counted once, also if the broker was stopped") {
  SUBCASE("running") {}
  SUBCASE("stopped") { stop("a"); }
  system.advance(70s);
  if (!runs("a")) REQUIRE_FALSE(start("a"));
  for (int run = 0; run < 3; ++run) {
    system.advance(15s);
    CHECK(alert(store_alert::expired_unread).messages == 2);
    CHECK(alert(store_alert::expired_unread).sentence.starts_with("2 dropped"));
    restart();
  }
}

TEST_CASE_FIXTURE(expiring_stage, "restore: retention counts from it for what had not expired") {
  system.advance(75s);
  must<send_receipt>(message("young"));
  system.advance(50s);
  const auto backup = system.wall_now();
  change({"restoredFrom=" + std::to_string(backup),
          "restoredAt=" + std::to_string(backup + 86'400'000)});
  stop("a");
  move_clock("a", 24h);
  REQUIRE_FALSE(start("a"));
  const auto first = [&] {
    return must<queue_bounds>(get_queue_bounds{{"orders"}, {0}}).min.value;
  };
  system.advance(50s);
  CHECK(first() == 3);
  system.advance(25s);
  CHECK(first() == 4);
}

TEST_CASE_FIXTURE(live_stage, "backups: an old one is reported until there is a new one") {
  const auto after_backup = [&](std::chrono::milliseconds age) {
    REQUIRE(disk("a").write_small("lastBackup", std::to_string(system.wall_now() - age.count())));
    system.advance(11s);
    return alert(store_alert::backup_overdue).sentence;
  };
  CHECK(alert(store_alert::backup_overdue).sentence.empty());
  CHECK(after_backup(72h).starts_with("the last backup is 3 days old"));
  CHECK(after_backup(47h).empty());
  change({"backupAgeMax=0"});
  CHECK(after_backup(72h).empty());
}

TEST_CASE("drain: a target must store safely") {
  broker_status target;
  const broker_settings in_memory{{"store.storePathRootDir="}};
  CHECK(drain_target_fault(target, in_memory, false) == "");
  CHECK(drain_target_fault(target, in_memory, true).find("only in memory") != std::string::npos);
  target.replication.copies = {{1, "slave:1", 0, 0, false}};
  CHECK(drain_target_fault(target, {}, true).find("no slave in sync") != std::string::npos);
  target.replication.copies.push_back({2, "slave:2", 0, 0, true});
  CHECK(drain_target_fault(target, {}, true) == "");
}

TEST_CASE("drain: of brokers that are drained into each other, an open or restored one gives way") {
  const broker_settings open, closed{{"broker.brokerPermission=4"}};
  const broker_settings restored{{"broker.brokerPermission=4", "store.restoredAt=1"}};
  CHECK_FALSE(drain_to_cancel({{"a", open}, {"b", open}}));
  CHECK(drain_to_cancel({{"a", restored}, {"b", open}}) == "b");
  CHECK(drain_to_cancel({{"a", closed}, {"b", restored}}) == "b");
}

} // namespace cafmq::live_operations_test
