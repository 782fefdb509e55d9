#include <algorithm>
#include <doctest/doctest.h>

#include "runtime/testing/scenario/judge/allowance.hpp"
#include "runtime/testing/scenario/judge/promises.hpp"
#include "runtime/testing/scenario/judge/told_run.hpp"

namespace cafmq::scenario::allowance_test {

using namespace std::chrono_literals;
using check = verdict (*)(const evidence&);

/// `violated`, or the allowances that the check has used.
std::string outcome(const told_run& told, check promise) {
  const auto result = promise({told.of, told.run});
  if (!result.is_kept) return "violated";
  std::string used;
  for (const auto& one : allowance_table)
    if (result.allowed[one.id] > 0)
      used += std::string{one.name} + "=" + std::to_string(result.allowed[one.id]);
  return used;
}

TEST_CASE("allowance counts: they survive their text, and sum up by cases and by runs") {
  allowance_counts run;
  run.add(allowance::unflushed);
  run.add(allowance::operator_election);
  run.add(allowance::operator_election);
  CHECK(allowance_counts{run.str()} == run);
  CHECK(allowance_counts{""} == allowance_counts{});
  auto runs = run.each_once();
  runs += run.each_once();
  runs += allowance_counts{}.each_once();
  CHECK(runs[allowance::unflushed] == 2);
  CHECK(runs[allowance::operator_election] == 2);
  CHECK(runs[allowance::lost_disk] == 0);
}

TEST_CASE("allowances: a strict scenario accepts an operator's deletion, and no loss") {
  told_run told{{"flushDiskType=ASYNC_FLUSH"}};
  told.acknowledged(1'000, 0, 0);
  told.befalls(2'000, deed::power_cut, happening::lost_power, "broker-a");
  CHECK(outcome(told, nothing_acknowledged_is_lost) == "unflushed=1");
  told.of.is_strict = true;
  CHECK(outcome(told, nothing_acknowledged_is_lost) == "violated");
  told.does(3'000, deed::delete_topic, {}, 0, "orders");
  CHECK(outcome(told, nothing_acknowledged_is_lost) == "deleted-topic=1");
}

TEST_CASE("allowances: a failed message must be consumed unless corruption took its retry") {
  told_run told;
  told.of.brokers.push_back({"slave", {}, "broker-a"});
  told.run.end.has_read_disks = true;
  told.acknowledged(100, 0, 0);
  told.stored(0, 0);
  told.add(200, happening::begun, "billing-1", told_run::shop(0), told_run::place(0));
  told.add(200, happening::failed, "billing-1", told_run::shop(0), told_run::place(0));
  told.does(300, deed::damage_disk, {"broker-a"}, 1);
  CHECK(outcome(told, all_that_is_stored_is_consumed) == "violated");
  auto& retry = told.run.end.audit.emplace_back(audit_entry{
    300ms, audit_entry::kind::destroyed, "billing", told_run::shop(0), told_run::place(0)});
  for (const auto cause : {allowance::lost_disk, allowance::async_failover, allowance::unflushed}) {
    retry.cause = cause;
    CHECK(outcome(told, all_that_is_stored_is_consumed) == "violated");
  }
  retry.is_in_gap = true;
  CHECK(outcome(told, all_that_is_stored_is_consumed) == "lost-retry=1");
  told.of.brokers[0].settings = {"flushDiskType=SYNC_FLUSH"};
  told.of.steps.front().what = deed::power_cut;
  CHECK(outcome(told, all_that_is_stored_is_consumed) == "violated");
  retry.cause = allowance::corrupt_record;
  CHECK(outcome(told, all_that_is_stored_is_consumed) == "lost-retry=1");
  retry.who = "shipping";
  CHECK(outcome(told, all_that_is_stored_is_consumed) == "violated");
}

TEST_CASE("allowances: a timer survives whatever its message would survive") {
  for (const std::string flush : {"ASYNC_FLUSH", "SYNC_FLUSH"}) {
    told_run told{{"flushDiskType=" + flush}};
    told.sender().delay = 5s;
    told.acknowledged(100, 0, 0);
    told.befalls(200, deed::power_cut, happening::lost_power, "broker-a");
    CHECK(outcome(told, nothing_acknowledged_is_lost)
          == (flush == "SYNC_FLUSH" ? "violated" : "unflushed=1"));
  }
}

TEST_CASE("allowances: a timer is early by less than its master's clock gained meanwhile") {
  const auto with_jump = [](int at, const std::string& who, std::chrono::milliseconds by) {
    told_run told;
    told.of.brokers.push_back({"slave", {}, "broker-a"});
    told.sender().delay = 5s;
    told.acknowledged(0, 0, 0);
    told.consumed(3'000, 0, 0);
    told.does(at, deed::move_clock, {who});
    told.of.steps.back().by = by;
    return outcome(told, delayed_messages_come_in_time);
  };
  CHECK(with_jump(1'000, "broker-a", 2s) == "early-timer=1");
  CHECK(with_jump(1'000, "broker-a", 1s) == "violated");
  CHECK(with_jump(4'000, "broker-a", 2s) == "violated");
  CHECK(with_jump(1'000, "broker-a", -2s) == "violated");
  CHECK(with_jump(-1'000, "broker-a", 2s) == "violated"); // before the send
  CHECK(with_jump(1'000, "slave", 2s) == "violated");
  CHECK(with_jump(1'000, "billing-1", 2s) == "violated");
}

TEST_CASE("allowances: a clock step expires a message only by its length, and after a restart") {
  told_run told{{"fileReservedTime=1"}};
  told.acknowledged(100, 0, 0);
  told.run.end.queues = {{told_run::place(1), 1}};
  told.does(200, deed::move_clock, {"broker-a"});
  told.of.steps.back().by = 2h;
  CHECK(outcome(told, nothing_acknowledged_is_lost) == "violated");
  told.add(300, happening::started, "broker-a");
  CHECK(outcome(told, nothing_acknowledged_is_lost) == "clock-jump=1");
  told.of.steps.back().by = 30min;
  CHECK(outcome(told, nothing_acknowledged_is_lost) == "violated");
}

TEST_CASE("allowances: a link fault excuses a copy only of a send of Java's remoting client") {
  const auto with_cut = [](int from, int to, const char* sdk) {
    told_run told;
    told.of.clients[0].sdk = sdk;
    told.does(from, deed::cut, {"shop", "broker-a"});
    told.does(to, deed::heal, {});
    told.add(1'000, happening::sent, "shop", told_run::shop(0));
    told.add(1'100, happening::acknowledged, "shop", told_run::shop(0), told_run::place(1));
    std::ranges::stable_sort(told.run.events, {}, &event::at);
    told.stored(0, 0);
    told.stored(0, 1);
    return outcome(told, each_message_is_stored_once);
  };
  CHECK(with_cut(1'001, 1'050, "remoting") == "remoting-resend=1");
  CHECK(with_cut(1'001, 1'050, "grpc") == "violated");
  CHECK(with_cut(1'001, 1'050, "") == "violated");
  CHECK(with_cut(1'200, 2'000, "remoting") == "violated");
}

TEST_CASE("allowances: a send is stored again only after the time for which its id counts") {
  const auto with_flight = [](const char* sdk, std::chrono::milliseconds window, int flight) {
    told_run told;
    told.of.clients[0].sdk = sdk;
    told.of.topics[0].deduplicates = window;
    told.add(0, happening::sent, "shop", told_run::shop(0));
    told.add(flight, happening::acknowledged, "shop", told_run::shop(0), told_run::place(1));
    told.stored(0, 0);
    told.stored(0, 1);
    return outcome(told, each_message_is_stored_once);
  };
  CHECK(with_flight("grpc", 0s, 119'000) == "violated");
  CHECK(with_flight("grpc", 0s, 120'000) == "deduplication-window=1");
  CHECK(with_flight("grpc", 1h, 120'000) == "violated");
  CHECK(with_flight("remoting", 2s, 1'900) == "violated");
  CHECK(with_flight("remoting", 2s, 2'000) == "deduplication-window=1");
  CHECK(with_flight("", 2s, 7'200'000) == "violated");
}

TEST_CASE("allowances: a fault excuses no redelivery that came before it") {
  told_run told;
  told.goes_well(100, 0);
  told.consumed(200, 0, 0);
  told.befalls(300, deed::kill, happening::killed, "broker-a");
  CHECK(outcome(told, nothing_is_repeated_without_a_fault) == "violated");
  told.run.events.back().at = 150ms;
  CHECK(outcome(told, nothing_is_repeated_without_a_fault) == "redelivery-after-fault=1");
}

TEST_CASE("allowances: only an asynchronous master can lose a lock, before it is replicated") {
  for (const int failover : {1'500, 9'000}) {
    told_run told;
    told.of.brokers.push_back({"slave", {}, "broker-a"});
    told.member().in_order = true;
    told.of.clients.push_back(told.of.clients[1]);
    told.of.clients[2].name = "billing-2";
    told.acknowledged(0, 0, 0);
    told.stored(0, 0);
    told.add(1'000, happening::took_queue, "billing-1", {}, told_run::place(-1));
    told.add(1'000, happening::begun, "billing-1", told_run::shop(0), told_run::place(0));
    told.add(failover, happening::leads, "slave").place.broker = "broker-a";
    told.add(9'500, happening::begun, "billing-2", told_run::shop(0), told_run::place(0));
    CHECK(outcome(told, no_queue_has_two_owners)
          == (failover == 1'500 ? "async-failover=1" : "violated"));
    told.of.brokers.front().settings.emplace_back("brokerRole=SYNC_MASTER");
    CHECK(outcome(told, no_queue_has_two_owners) == "violated");
  }
}

TEST_CASE("long-running scenarios: fencing, order, ownership and duplicates are checked") {
  told_run told;
  told.of.brokers.push_back({"slave", {}, "broker-a"});
  told.sender().in_order = told.member().in_order = true;
  told.of.clients.push_back(told.of.clients[1]);
  told.of.clients[2].name = "billing-2";
  told.acknowledged(100, 0, 1);
  told.acknowledged(200, 1, 0);
  told.add(300, happening::begun, "billing-1", told_run::shop(0), told_run::place(1));
  told.consumed(400, 1, 0, "billing-2");
  told.consumed(500, 0, 1, "billing-2");
  told.add(600, happening::overstepped, "broker-a").text = "slave";
  told.does(9'000, deed::skip, {});
  // All of it has expired since, and one message was stored twice.
  told.run.end.queues = {{told_run::place(3), 3}};
  for (const auto& [number, offset] : {std::pair{1, 0}, {0, 1}, {0, 2}})
    told.run.end.audit.push_back(
      {9'100ms, audit_entry::kind::removed, {}, told_run::shop(number), told_run::place(offset)});
  std::string violated;
  for (const auto& one : judge(told.of, told.run))
    if (!one.is_kept) violated += one.promise + "; ";
  CHECK(violated
        == "nothing acknowledged is lost; each message is stored once; nothing comes twice without "
           "a fault; the order of senders is kept; orderly members skip nothing; no queue has two "
           "owners; only the newest master acknowledges; ");
}

} // namespace cafmq::scenario::allowance_test
