#include <doctest/doctest.h>

#include "runtime/testing/scenario/judge/promises.hpp"
#include "runtime/testing/scenario/judge/told_run.hpp"

namespace cafmq::scenario::remoting_limits_test {

TEST_CASE("remoting limits: a broker crash excuses two copies of a send of Apache's client") {
  told_run told;
  const auto passes = [&] { return each_message_is_stored_once({told.of, told.run}).is_kept; };
  told.add(1'000, happening::sent, "shop", told_run::shop(0));
  told.befalls(1'001, deed::kill, happening::killed, "broker-a");
  told.add(2'000, happening::acknowledged, "shop", told_run::shop(0), told_run::place(1));
  told.stored(0, 0);
  told.stored(0, 1);
  CHECK_FALSE(passes());
  told.of.clients[0].settings = {"protocol=ROCKETMQ"};
  CHECK_FALSE(passes());
  told.of.clients[0].settings.clear();
  told.of.clients[0].sdk = "remoting";
  told.stored(0, 2);
  CHECK(passes());
  SUBCASE("but not three") { told.stored(0, 3); }
  SUBCASE("but not on a topic that deduplicates") {
    told.of.topics[0].deduplicates = std::chrono::hours{1};
  }
  SUBCASE("but not of a later send") {
    told.befalls(1'500, deed::start, happening::started, "broker-a");
    told.goes_well(3'000, 3);
    told.stored(3, 4);
  }
  CHECK_FALSE(passes());
}

TEST_CASE("remoting limits: only concurrent consumers that rebalance may get a message twice") {
  told_run told;
  const auto passes = [&] {
    return nothing_is_repeated_without_a_fault({told.of, told.run}).is_kept;
  };
  told.of.clients.push_back({"billing-2", {}, member_role{"billing", "orders"}});
  told.goes_well(1'000, 0);
  told.consumed(2'000, 0, 0);
  CHECK_FALSE(passes());
  told.of.clients[1].settings = {"protocol=ROCKETMQ"};
  CHECK(passes());
  SUBCASE("not a single consumer") { told.of.clients.pop_back(); }
  SUBCASE("not an orderly group") { told.member().in_order = true; }
  CHECK_FALSE(passes());
}

TEST_CASE("remoting limits: a group may not miss a message at a reused offset") {
  told_run told;
  const auto passes = [&] { return all_that_is_stored_is_consumed({told.of, told.run}).is_kept; };
  told.acknowledged(1'000, 0, 0);
  told.consumed(1'000, 0, 0);
  told.befalls(1'001, deed::power_cut, happening::lost_power, "broker-a");
  told.acknowledged(2'000, 1, 0);
  told.stored(1, 0);
  CHECK_FALSE(passes());
  told.of.clients[1].settings = {"protocol=ROCKETMQ"};
  CHECK_FALSE(passes()); // the broker knows of a power cut
  told.does(1'002, deed::wipe_disk, {"broker-a"});
  CHECK_FALSE(passes()); // the name server misses the former master
  told.does(1'003, deed::stop, {"broker-a"});
  CHECK_FALSE(passes()); // this log cannot have served the consumer's position
}

} // namespace cafmq::scenario::remoting_limits_test
