#include <doctest/doctest.h>

#include "runtime/testing/scenario/judge/promises.hpp"
#include "runtime/testing/scenario/judge/told_run.hpp"

namespace cafmq::scenario::orderly_promises_test::orderly_promises_test {
namespace {

/// Ten messages that lie there from the beginning, and two members that consume in order.
struct orderly_run : told_run {
  orderly_run() {
    member().in_order = true;
    of.clients.push_back(of.clients[1]);
    of.clients[2].name = "billing-2";
    for (std::int64_t i = 0; i < 10; ++i) {
      acknowledged(0, i, i);
      stored(i, i);
    }
  }
  void begun(int at, std::int64_t number, const char* who = "billing-1") {
    add(at, happening::begun, who, shop(number), place(number));
  }
  void ended(int at, happening how, std::int64_t number, const char* who = "billing-1") {
    add(at, how, who, shop(number), place(number));
  }
  std::string skipped() const {
    const auto result = queues_are_consumed_in_order({of, run});
    return result.is_kept ? "nothing" : result.detail;
  }
  std::string overlap() const {
    const auto result = no_queue_has_two_owners({of, run});
    return result.is_kept ? "none" : result.detail;
  }
};

TEST_CASE("orderly members skip nothing: one message after the other, by one member and the next") {
  orderly_run told;
  for (int i = 0; i < 5; ++i)
    told.consumed(i, i, i);
  told.consumed(5, 5, 5, "billing-2");
  CHECK(told.skipped() == "nothing");
  CHECK(told.overlap() == "none");
  told.consumed(7, 7, 7, "billing-2");
  CHECK(
    told.skipped()
    == "billing-2 started on offset 7 in queue 0 of orders on broker-a at 0.007 s before message "
       "shop 6 at 6 was finished");
}

TEST_CASE("orderly members skip nothing: a group begins with the first message") {
  orderly_run told;
  told.consumed(5, 1, 1);
  CHECK(told.skipped() != "nothing");
  told.member().in_order = false;
  std::get<member_role>(told.of.clients[2].does).in_order = false;
  CHECK(told.skipped() == "nothing");
}

TEST_CASE("orderly members skip nothing: repeats may end where the group was") {
  orderly_run told;
  for (int i = 0; i < 5; ++i)
    told.consumed(i, i, i);
  told.befalls(5, deed::kill, happening::killed, "billing-1");
  told.consumed(6, 2, 2, "billing-2");
  told.consumed(7, 3, 3, "billing-2");
  told.consumed(8, 5, 5, "billing-2"); // 4 was done before
  CHECK(told.skipped() == "nothing");
  told.consumed(9, 7, 7, "billing-2");
  CHECK(told.skipped() != "nothing");
}

TEST_CASE("orderly members skip nothing: what failed, or was in hand at a death, comes again") {
  orderly_run failing;
  failing.begun(1, 0);
  failing.ended(2, happening::failed, 0);
  auto obeying = failing;
  obeying.consumed(3, 0, 0);
  obeying.consumed(4, 1, 1);
  CHECK(obeying.skipped() == "nothing");
  failing.consumed(3, 1, 1);
  CHECK(failing.skipped() != "nothing");

  orderly_run dying;
  dying.consumed(1, 0, 0);
  dying.begun(2, 1);
  dying.befalls(3, deed::kill, happening::killed, "billing-1");
  dying.consumed(4, 2, 2, "billing-2");
  CHECK(dying.skipped() != "nothing");
}

TEST_CASE("orderly members skip nothing: a batch is begun and finished as a whole") {
  orderly_run told;
  for (int i = 0; i < 3; ++i)
    told.begun(1, i);
  for (int i = 0; i < 3; ++i)
    told.ended(2, happening::failed, i);
  for (int i = 0; i < 3; ++i)
    told.begun(3, i);
  for (int i = 0; i < 3; ++i)
    told.ended(4, happening::consumed, i);
  told.consumed(5, 3, 3);
  CHECK(told.skipped() == "nothing");
}

TEST_CASE("orderly members skip nothing: damaged messages are passed over") {
  orderly_run told;
  told.run.end.messages[0].message.clear();
  told.consumed(1, 1, 1);
  CHECK(told.skipped() == "nothing");
}

TEST_CASE("no queue has two owners: work of two living members at one time is found") {
  orderly_run told;
  told.begun(1'000, 0);
  auto dead = told;
  told.begun(2'000, 0, "billing-2");
  CHECK(told.overlap()
        == "billing-2 started on offset 0 in queue 0 of orders on broker-a at 2 s, and billing-1 "
           "had been "
           "processing offset 0 there since 1 s");
  dead.befalls(1'500, deed::kill, happening::killed, "billing-1");
  dead.begun(2'000, 0, "billing-2");
  CHECK(dead.overlap() == "none");
}

TEST_CASE("no queue has two owners: locks outlast a crash of their broker") {
  orderly_run told;
  told.begun(1'000, 0);
  told.befalls(2'000, deed::kill, happening::killed, "broker-a");
  told.add(2'100, happening::started, "broker-a");
  told.begun(2'200, 0, "billing-2");
  CHECK(told.overlap().starts_with("billing-2 started on offset 0"));
}

TEST_CASE("no queue has two owners: a silent member keeps its lock for 60 s") {
  const auto taken_at = [](int time, int thawed_at) {
    orderly_run told;
    told.begun(1'000, 0);
    told.befalls(2'000, deed::freeze, happening::frozen, "billing-1");
    if (thawed_at <= time) told.befalls(thawed_at, deed::thaw, happening::thawed, "billing-1");
    told.begun(time, 0, "billing-2");
    if (thawed_at > time) told.befalls(thawed_at, deed::thaw, happening::thawed, "billing-1");
    return told.overlap() == "none";
  };
  // Its last sign of life may have come 20 s before.
  CHECK_FALSE(taken_at(41'000, 200'000));
  CHECK(taken_at(42'000, 200'000));
  CHECK(taken_at(100'000, 50'000));
  CHECK_FALSE(taken_at(100'000, 3'000)); // it was heard again in time
}

TEST_CASE("no queue has two owners: a failure ends the whole batch") {
  orderly_run told;
  for (int i = 0; i < 3; ++i)
    told.begun(1, i);
  told.ended(2, happening::consumed, 0);
  told.ended(2, happening::failed, 1);
  told.begun(3, 1, "billing-2");
  CHECK(told.overlap() == "none");
  CHECK(told.skipped() == "nothing");
}

TEST_CASE("no queue has two owners: shorter locks end earlier") {
  orderly_run told;
  told.of.brokers[0].settings = {"rebalanceLockMaxLiveTime=6000"};
  told.of.clients[1].settings = {"lockInterval=2000"};
  told.begun(1'000, 0);
  told.befalls(2'000, deed::freeze, happening::frozen, "billing-1");
  auto early = told;
  told.begun(6'000, 0, "billing-2");
  CHECK(told.overlap() == "none");
  early.begun(5'900, 0, "billing-2");
  CHECK(early.overlap() != "none");
}

TEST_CASE("no queue has two owners: who is cut off may finish what it has in hand") {
  const auto is_allowed = [](std::vector<std::string> ends) {
    orderly_run told;
    told.begun(1'000, 0);
    told.does(2'000, deed::cut, std::move(ends));
    told.run.ended = std::chrono::seconds{100};
    told.begun(70'000, 0, "billing-2");
    return told.overlap() == "none";
  };
  CHECK_FALSE(is_allowed({"shop", "name-server"}));
  CHECK(is_allowed({"billing-1", "broker-a"}));
  CHECK(is_allowed({}));
}

} // namespace
} // namespace cafmq::scenario::orderly_promises_test::orderly_promises_test
