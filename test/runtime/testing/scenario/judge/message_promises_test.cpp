#include <algorithm>
#include <doctest/doctest.h>

#include "runtime/testing/scenario/judge/promises.hpp"
#include "runtime/testing/scenario/judge/told_run.hpp"

namespace cafmq::scenario::message_promises_test::message_promises_test {
namespace {

constexpr auto is_lost = nothing_acknowledged_is_lost;

bool keeps(const told_run& told, verdict (*promise)(const evidence&)) {
  return promise({told.of, told.run}).is_kept;
}

/// Messages 0 to 9, one a second; those from `kept` on are not there in the end.
told_run loses_from(std::int64_t kept, std::vector<std::string> settings = {}) {
  told_run told{std::move(settings)};
  for (std::int64_t i = 0; i < 10; ++i) {
    told.acknowledged(static_cast<int>(i) * 1'000, i, i);
    told.consumed(static_cast<int>(i) * 1'000, i, i);
    if (i < kept) told.stored(i, i);
  }
  return told;
}

void store_on_other_broker(told_run& told, std::int64_t number) {
  told.run.end.queues.push_back({told_run::place(0, "broker-b"), 1});
  told.run.end.messages.push_back({told_run::place(0, "broker-b"), told_run::shop(number)});
}

TEST_CASE("message promises: a run in which all goes well keeps them") {
  auto told = loses_from(10);
  for (auto* promise : {nothing_acknowledged_is_lost, all_that_is_stored_is_consumed,
                        only_what_was_accepted_is_stored, each_message_is_stored_once,
                        nothing_is_repeated_without_a_fault})
    CHECK(keeps(told, promise));
  CHECK(is_lost({told.of, told.run}).detail == "10 acknowledged");
}

TEST_CASE("nothing acknowledged is lost: the first lost message is named, and how many more") {
  const auto told = loses_from(7);
  const auto result = is_lost({told.of, told.run});
  CHECK_FALSE(result.is_kept);
  CHECK(result.detail
        == "message shop 7 was acknowledged at 7 s and is not at offset 7 in queue 0 of orders on "
           "broker-a; "
           "2 more");
  CHECK(result.at == std::chrono::seconds{7});
  CHECK(result.who == "broker-a");
}

TEST_CASE("nothing acknowledged is lost: another message at the place is no message") {
  auto told = loses_from(9);
  told.add(9'500, happening::sent, "shop", told_run::shop(10));
  told.stored(10, 9);
  CHECK(is_lost({told.of, told.run}).detail
        == "message shop 9 was acknowledged at 9 s and is not at offset 9 in queue 0 of orders on "
           "broker-a: "
           "message shop 10 is there");
}

TEST_CASE("nothing acknowledged is lost: a killed process excuses nothing") {
  auto told = loses_from(9);
  told.befalls(9'001, deed::kill, happening::killed, "broker-a");
  CHECK_FALSE(keeps(told, is_lost));
}

TEST_CASE("nothing acknowledged is lost: a power cut takes what was not flushed, and no more") {
  auto young = loses_from(0, {"flushDiskType=ASYNC_FLUSH"});
  young.befalls(10'400, deed::power_cut, happening::lost_power, "broker-a");
  CHECK(keeps(young, is_lost)); // a flush comes every 10 s, and is looked for every 500 ms
  CHECK(is_lost({young.of, young.run}).detail
        == "10 not flushed before a power failure; set flushDiskType=SYNC_FLUSH");

  auto old = loses_from(0, {"flushDiskType=ASYNC_FLUSH"});
  old.befalls(10'600, deed::power_cut, happening::lost_power, "broker-a");
  CHECK_FALSE(keeps(old, is_lost));

  auto quick = loses_from(5, {"flushDiskType=ASYNC_FLUSH", "flushCommitLogThoroughInterval=1000"});
  quick.befalls(9'100, deed::power_cut, happening::lost_power, "broker-a");
  CHECK(is_lost({quick.of, quick.run}).detail.starts_with("message shop 5 was"));

  auto synced = loses_from(9);
  synced.befalls(9'001, deed::power_cut, happening::lost_power, "broker-a");
  CHECK_FALSE(keeps(synced, is_lost));
}

TEST_CASE("nothing acknowledged is lost: a receipt that says FLUSH_DISK_TIMEOUT promises less") {
  told_run told{{"flushDiskType=SYNC_FLUSH"}};
  told.acknowledged(1'000, 0, 0);
  told.run.events.back().text = "FLUSH_DISK_TIMEOUT";
  told.befalls(2'000, deed::power_cut, happening::lost_power, "broker-a");
  CHECK(keeps(told, is_lost));
}

TEST_CASE("nothing acknowledged is lost: a broker that does not run cannot flush") {
  told_run told{{"flushDiskType=ASYNC_FLUSH"}};
  told.acknowledged(1'000, 0, 0);
  told.befalls(2'000, deed::freeze, happening::frozen, "broker-a");
  told.befalls(60'000, deed::thaw, happening::thawed, "broker-a");
  told.befalls(61'000, deed::power_cut, happening::lost_power, "broker-a");
  CHECK(keeps(told, is_lost));
}

TEST_CASE(
  "nothing acknowledged is lost: other brokers' power cuts, and earlier ones, do not count") {
  auto told = loses_from(9, {"flushDiskType=ASYNC_FLUSH"});
  told.of.brokers.push_back({"broker-b"});
  told.befalls(9'001, deed::power_cut, happening::lost_power, "broker-b");
  CHECK_FALSE(keeps(told, is_lost));

  told_run later{{"flushDiskType=ASYNC_FLUSH"}};
  later.befalls(500, deed::power_cut, happening::lost_power, "broker-a");
  later.acknowledged(1'000, 0, 0);
  CHECK_FALSE(keeps(later, is_lost));
}

TEST_CASE("nothing acknowledged is lost: with a disk or a topic everything on it goes") {
  auto wiped = loses_from(0);
  wiped.does(9'100, deed::wipe_disk, {"broker-a"});
  CHECK(keeps(wiped, is_lost));
  wiped.acknowledged(9'200, 10, 0); // by a broker that still has its files open
  wiped.add(9'300, happening::started, "broker-a");
  CHECK(keeps(wiped, is_lost));
  wiped.acknowledged(9'400, 11, 0);
  CHECK(is_lost({wiped.of, wiped.run}).detail.starts_with("message shop 11 was"));

  auto deleted = loses_from(0);
  deleted.does(9'100, deed::delete_topic, {}, 0, "orders");
  CHECK(keeps(deleted, is_lost));
  auto other = loses_from(0);
  other.does(9'100, deed::delete_topic, {}, 0, "payments");
  CHECK_FALSE(keeps(other, is_lost));
}

TEST_CASE("nothing acknowledged is lost: a torn disk loses as many messages as its bytes touch") {
  auto few = loses_from(8);
  few.does(9'100, deed::tear_disk, {"broker-a"}, 100);
  CHECK(keeps(few, is_lost)); // a whole record, and the end of another
  auto many = loses_from(7);
  many.does(9'100, deed::tear_disk, {"broker-a"}, 100);
  CHECK(is_lost({many.of, many.run}).detail.starts_with("message shop 7 was"));

  auto inside = loses_from(10);
  inside.run.end.messages.erase(inside.run.end.messages.begin() + 4);
  inside.does(9'100, deed::tear_disk, {"broker-a"}, 100);
  CHECK_FALSE(keeps(inside, is_lost)); // it is not at the end
}

TEST_CASE("nothing acknowledged is lost: damage takes the damaged messages alone") {
  auto told = loses_from(10);
  told.run.end.messages[4].message.clear();
  CHECK(is_lost({told.of, told.run}).detail.ends_with("the record there is unreadable"));
  CHECK_FALSE(keeps(told, only_what_was_accepted_is_stored));
  told.does(9'100, deed::damage_disk, {"broker-a"}, 1);
  CHECK(keeps(told, is_lost));
  CHECK(keeps(told, only_what_was_accepted_is_stored));
  told.run.end.messages[5].message.clear();
  CHECK_FALSE(keeps(told, is_lost));
}

TEST_CASE("all that is stored is consumed: by every group, in doubt or not") {
  auto told = loses_from(10);
  told.of.clients.push_back({"audit-1", {}, member_role{"audit", "orders"}});
  const auto result = all_that_is_stored_is_consumed({told.of, told.run});
  CHECK(result.detail
        == "audit never consumed message shop 0, sent at 0 s: it was never delivered; 9 more");
  CHECK(result.who == "audit");

  auto doubtful = loses_from(10);
  doubtful.add(9'500, happening::sent, "shop", told_run::shop(10));
  doubtful.add(9'600, happening::in_doubt, "shop", told_run::shop(10));
  CHECK(keeps(doubtful, all_that_is_stored_is_consumed));
  doubtful.stored(10, 10);
  CHECK_FALSE(keeps(doubtful, all_that_is_stored_is_consumed));
}

TEST_CASE("all that is stored is consumed: nobody must have what was lost, or did not ask for") {
  auto told = loses_from(10);
  told.of.clients.push_back({"late-1", {}, member_role{"late", "orders"}});
  told.does(20'000, deed::start, {"late-1"}); // it never came to that
  CHECK(keeps(told, all_that_is_stored_is_consumed));
  told.of.clients.push_back({"paid-1", {}, member_role{"paid", "orders", "paid"}});
  CHECK(keeps(told, all_that_is_stored_is_consumed));
  told.of.clients.push_back({"other-1", {}, member_role{"other", "payments"}});
  CHECK(keeps(told, all_that_is_stored_is_consumed));
  told.acknowledged(9'900, 10, 10);
  CHECK_FALSE(keeps(told, all_that_is_stored_is_consumed));
  told.does(9'950, deed::wipe_disk, {"broker-a"});
  CHECK(keeps(told, all_that_is_stored_is_consumed));
}

TEST_CASE("all that is stored is consumed: each member gets all, when it consumes for itself") {
  told_run told;
  told.member().broadcasting = true;
  told.of.clients.push_back(told.of.clients[1]);
  told.of.clients[2].name = "billing-2";
  told.goes_well(0, 0);
  CHECK(all_that_is_stored_is_consumed({told.of, told.run}).detail
        == "billing-2 never consumed message shop 0, sent at 0 s: it was never delivered");
  told.consumed(1, 0, 0, "billing-2");
  CHECK(keeps(told, all_that_is_stored_is_consumed));
}

TEST_CASE(
  "all that is stored is consumed: also from queues that the topic does not have any more") {
  // Nobody waits for a group that comes later, or has not come since the topic was deleted.
  for (const bool was_there : {true, false})
    for (const bool was_deleted : {true, false}) {
      told_run told;
      told.acknowledged(100, 0, 0);
      if (was_there) told.consumed(100, 0, 0);
      if (was_deleted) told.does(300, deed::delete_topic, {}, 0, "orders");
      told.acknowledged(500, 1, 1);
      told.does(1'000, deed::change_topic, {}, 0, "orders", 0);
      told.run.end.queues.clear();
      CHECK(keeps(told, is_lost));
      const bool waits = was_there && !was_deleted;
      CHECK(keeps(told, all_that_is_stored_is_consumed) == !waits);
    }
}

TEST_CASE("only what was accepted is stored: refused messages and strangers are found") {
  auto told = loses_from(10);
  told.add(9'500, happening::sent, "shop", told_run::shop(10));
  told.add(9'600, happening::refused, "shop", told_run::shop(10));
  CHECK(keeps(told, only_what_was_accepted_is_stored));
  told.stored(10, 10);
  CHECK(only_what_was_accepted_is_stored({told.of, told.run}).detail
        == "message shop 10 was refused at 9.6 s and is stored");

  auto strange = loses_from(10);
  strange.stored(77, 10);
  CHECK(
    only_what_was_accepted_is_stored({strange.of, strange.run}).detail
    == "message shop 77 is at offset 10 in queue 0 of orders on broker-a, but no producer sent it");
}

TEST_CASE("each message is stored once: a dead broker may leave a copy, if there is another") {
  auto told = loses_from(10);
  told.stored(9, 10);
  CHECK(each_message_is_stored_once({told.of, told.run}).detail
        == "message shop 9, sent at 9 s, is stored 2 times");
  told.befalls(9'001, deed::kill, happening::killed, "broker-a");
  CHECK_FALSE(keeps(told, each_message_is_stored_once)); // it is repeated to where it may be
  told.of.brokers.push_back({"broker-b"});
  told.of.topics[0].brokers.clear();
  CHECK_FALSE(keeps(told, each_message_is_stored_once)); // D13 holds on each broker
  told.run.end.messages.pop_back();
  store_on_other_broker(told, 9);
  CHECK(keeps(told, each_message_is_stored_once));
  told.sender().in_order = true; // all to one queue
  CHECK_FALSE(keeps(told, each_message_is_stored_once));
  told.sender().in_order = false;
  told.of.topics[0].deduplicates = std::chrono::hours{1}; // its id has one home
  CHECK_FALSE(keeps(told, each_message_is_stored_once));
}

TEST_CASE("each message is stored once: a drain excuses no copy that the producer has not made") {
  auto told = loses_from(10);
  told.sender().delay = std::chrono::milliseconds{100};
  told.stored(9, 10);
  told.of.brokers.push_back({"broker-b"});
  told.befalls(9'001, deed::kill, happening::killed, "broker-a");
  told.does(9'002, deed::drain, {"broker-b", "broker-a"});
  for (const auto* broker : {"broker-a", "broker-b"}) {
    CHECK_FALSE(keeps(told, each_message_is_stored_once));
    told.run.end.audit.push_back({.what = audit_entry::kind::sent_to,
                                  .message = told_run::shop(9),
                                  .place = {.broker = broker}});
  }
  CHECK(keeps(told, each_message_is_stored_once));
}

TEST_CASE("each message is stored once: a send may leave only a broker name without a master") {
  const auto may_be_stored_twice = [](const char* broker, const char* cut_from, int repaired) {
    told_run told;
    told.of.brokers = {{"broker-a"}, {"broker-b"}, {"broker-c"}};
    told.of.topics[0].brokers.clear();
    told.does(500, deed::cut, {broker, cut_from});
    told.does(repaired, deed::heal, {});
    told.add(1'000, happening::sent, "shop", told_run::shop(0));
    told.add(3'000, happening::acknowledged, "shop", told_run::shop(0), told_run::place(0));
    std::ranges::stable_sort(told.run.events, {}, &event::at);
    told.stored(0, 0);
    store_on_other_broker(told, 0);
    return keeps(told, each_message_is_stored_once);
  };
  CHECK(may_be_stored_twice("broker-a", "name-server", 2'000));
  CHECK_FALSE(may_be_stored_twice("broker-a", "name-server", 700));
  CHECK_FALSE(may_be_stored_twice("broker-a", "shop", 2'000));
  CHECK_FALSE(may_be_stored_twice("broker-a", "broker-b", 2'000));
  CHECK_FALSE(may_be_stored_twice("broker-c", "name-server", 2'000));
}

TEST_CASE("nothing comes twice without a fault: not even when members come and close") {
  auto told = loses_from(10);
  told.consumed(9'500, 3, 3);
  CHECK(nothing_is_repeated_without_a_fault({told.of, told.run}).detail
        == "message shop 3 was delivered to billing 2 times, first at 3 s and again at 9.5 s");
  told.befalls(9'400, deed::stop, happening::stopped, "billing-1");
  CHECK_FALSE(keeps(told, nothing_is_repeated_without_a_fault));
  told.befalls(9'400, deed::kill, happening::killed, "billing-1");
  CHECK(keeps(told, nothing_is_repeated_without_a_fault));
}

} // namespace
} // namespace cafmq::scenario::message_promises_test::message_promises_test
