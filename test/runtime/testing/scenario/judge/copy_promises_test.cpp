#include <doctest/doctest.h>

#include "runtime/testing/scenario/judge/promises.hpp"
#include "runtime/testing/scenario/judge/told_run.hpp"

namespace cafmq::scenario::copy_promises_test::copy_promises_test {
namespace {

/// A master with a slave; each message has 100 bytes of the log.
struct copied_run : told_run {
  explicit copied_run(const std::string& role = "ASYNC_MASTER", int controllers = 0)
      : told_run({"brokerRole=" + role}) {
    of.brokers.push_back({"slave", {}, "broker-a"});
    of.controllers = controllers;
    leads(0, "broker-a");
  }
  void leads(int at, const std::string& who) {
    add(at, happening::leads, who).place.broker = "broker-a";
  }
  void copied(int at, std::int64_t messages, const char* who = "slave") {
    add(at, happening::copied, who).position = 100 * messages;
  }
  event& sent(int at, std::int64_t number, const char* master = "broker-a") {
    acknowledged(at, number, number);
    run.events.back().position = 100 * number;
    run.events.back().member = master;
    return run.events.back();
  }
  bool keeps(verdict (*promise)(const evidence&)) const { return promise({of, run}).is_kept; }
};

constexpr auto is_lost = nothing_acknowledged_is_lost;

TEST_CASE("D6: what a SYNC_MASTER acknowledges without a copy breaks the promise") {
  copied_run told{"SYNC_MASTER"};
  told.add(1, happening::sent, "shop", told_run::shop(0));
  told.copied(2, 1);
  told.sent(3, 0);
  CHECK(told.keeps(synchronous_sends_are_copied));
  told.sent(4, 1).text = "SLAVE_NOT_AVAILABLE";
  CHECK(told.keeps(synchronous_sends_are_copied));
  told.sent(5, 2);
  CHECK(synchronous_sends_are_copied({told.of, told.run}).detail
        == "message shop 2 was acknowledged at 0.005 s, and no slave had it");
}

TEST_CASE("D27: a SYNC_MASTER confirms a retry only when a slave has it") {
  copied_run told{"SYNC_MASTER"};
  told.copied(2, 2);
  told.add(3, happening::returned, "broker-a").position = 100;
  CHECK(told.keeps(synchronous_sends_are_copied));
  told.add(4, happening::returned, "broker-a").position = 200;
  told.copied(5, 3);
  CHECK(synchronous_sends_are_copied({told.of, told.run}).detail
        == "broker-a confirmed the retry at position 200 at 0.004 s, and no slave had it");
}

TEST_CASE("D6: with controllers, SEND_OK needs a copy unless minInSyncReplicas is 1") {
  copied_run told{"SYNC_MASTER", 3};
  told.sent(3, 0);
  CHECK_FALSE(told.keeps(synchronous_sends_are_copied));
  told.of.brokers[0].settings.emplace_back("minInSyncReplicas=1");
  CHECK(told.keeps(synchronous_sends_are_copied));
}

TEST_CASE("D8: with a lost disk only those messages may be gone that no slave had") {
  copied_run told;
  told.sent(100, 0);
  told.copied(101, 1);
  told.sent(2'200, 1);
  told.befalls(2'300, deed::kill, happening::killed, "broker-a");
  told.does(2'400, deed::wipe_disk, {"broker-a"});
  told.add(2'500, happening::started, "broker-a");
  told.leads(2'600, "broker-a");
  told.stored(0, 0);
  CHECK(told.keeps(is_lost));
  told.run.end.messages.clear();
  CHECK_FALSE(told.keeps(is_lost));
}

TEST_CASE("D8: a master may begin without what only a slave has that it cannot reach") {
  copied_run told;
  told.sent(100, 0);
  told.copied(101, 1);
  told.befalls(300, deed::kill, happening::killed, "broker-a");
  told.befalls(350, deed::kill, happening::killed, "slave");
  told.does(400, deed::wipe_disk, {"broker-a"});
  told.add(500, happening::started, "broker-a");
  told.leads(600, "broker-a");
  CHECK(told.keeps(is_lost));
}

TEST_CASE("D19: a slave that becomes the master may lack what ASYNC_MASTER has acknowledged") {
  for (const auto* role : {"ASYNC_MASTER", "SYNC_MASTER"}) {
    copied_run told{role, 3};
    told.sent(100, 0);
    told.befalls(300, deed::kill, happening::killed, "broker-a");
    told.leads(3'000, "slave");
    CHECK(told.keeps(is_lost) == (std::string{role} == "ASYNC_MASTER")); // D18
  }
}

TEST_CASE("D18: a master that acknowledges after another one has begun breaks the promise") {
  copied_run told{"SYNC_MASTER", 3};
  CHECK(told.keeps(only_the_newest_master_acknowledges));
  told.add(4'000, happening::overstepped, "broker-a").text = "slave";
  CHECK_FALSE(told.keeps(only_the_newest_master_acknowledges));
}

TEST_CASE("D8: a slave whose log differs from its master's breaks the promise") {
  copied_run told;
  told.run.end.copies = {{"slave", ""}};
  CHECK(told.keeps(slaves_have_what_their_masters_have));
  told.run.end.copies = {{"slave", "its log differs from position 7 on"}};
  CHECK(slaves_have_what_their_masters_have({told.of, told.run}).detail
        == "slave: its log differs from position 7 on");
}

} // namespace
} // namespace cafmq::scenario::copy_promises_test::copy_promises_test
