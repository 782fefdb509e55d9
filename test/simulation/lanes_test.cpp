// Lanes and rate limits at a broker. The explorer's family `lanes` adds faults and real clients.
#include <doctest/doctest.h>

#include "messages/admin/topic_stats.hpp"
#include "messages/message_type.hpp"
#include "simulation/lane_stage.hpp"

namespace cafmq::test::lanes_test {

using namespace std::chrono_literals;

TEST_CASE_FIXTURE(lane_stage, "lanes: a rule applies from its position on, also after a restart") {
  send(2);
  SUBCASE("in a topic that the parent knows") {
    must<offsets_committed>(reset_offsets{{"billing"}, {{{{"orders"}, {0}}, {0}}}});
  }
  SUBCASE("in a new one") {}
  set_lane({{lane_filter_attribute, "region = 'eu'"}});
  send(4);
  stop("a");
  REQUIRE_FALSE(start("a"));
  system.advance(2s);
  CHECK(pop("canary") == keys{"0", "2"});
  CHECK(pop("billing") == keys{"0", "1", "1", "3"});
  CHECK(pop("shipping").size() == 6);
  CHECK(lane().delivered.total == 2);
}

TEST_CASE_FIXTURE(lane_stage,
                  "lanes: the old messages of a queue that returns are not the lane's") {
  const auto set_queues = [&](std::int32_t count) {
    topic_config orders;
    orders.topic = {"orders"};
    orders.read_queues = orders.write_queues = count;
    must<topic_changed>(update_topic{orders});
    system.advance(2s);
  };
  set_queues(4);
  send(40);
  SUBCASE("the parent has consumed them") { REQUIRE(pop("billing").size() == 40); }
  SUBCASE("the topic is new to the parent") {}
  REQUIRE(must<topic_stats>(get_topic_stats{{"orders"}}).queues.back().bounds.max.value > 0);
  set_queues(1);
  set_lane({{lane_percent_attribute, "100"}});
  CHECK(pop("canary").empty());
  set_queues(4);
  CHECK(pop("canary").empty());
  send(40);
  CHECK(pop("canary").size() == 40);
}

TEST_CASE_FIXTURE(lane_stage, "lanes: the lag of each side counts only its own messages") {
  const auto lags = [&] {
    std::map<std::string, std::int64_t> result;
    for (const auto& one : must<group_list>(list_groups{}).groups)
      if (one.lag > 0 || one.stuck_queues > 0) result[one.group.value] = one.lag;
    return result;
  };
  set_lane({{lane_filter_attribute, "region = 'eu'"}});
  pop("billing");
  pop("canary");
  send(7);
  CHECK(lags() == std::map<std::string, std::int64_t>{{"billing", 3}, {"canary", 4}});
  CHECK(lane().lag == 4);
  pop("canary");
  set_lane({{lane_filter_attribute, "region = 'none'"}});
  send(2);
  system.advance(2min);
  CHECK(lags() == std::map<std::string, std::int64_t>{{"billing", 5}});
}

TEST_CASE_FIXTURE(lane_stage, "lanes: a higher percentage keeps the keys of a lower one") {
  keys before;
  for (const int percent : {5, 50}) {
    set_lane({{lane_percent_attribute, std::to_string(percent)}});
    send(400);
    const auto now = pop("canary");
    CHECK(std::abs(std::ssize(now) - 4L * percent) < 15 + percent / 4);
    CHECK(std::ranges::includes(now, std::exchange(before, now)));
    auto all = pop("billing");
    all.insert(now.begin(), now.end());
    CHECK(all.size() == 400);
    CHECK(std::set(all.begin(), all.end()).size() == 400);
  }
}

TEST_CASE_FIXTURE(lane_stage, "lanes: closing hands over only what is unfinished and subscribed") {
  filter.properties = "region = 'eu'";
  set_lane({{lane_percent_attribute, "100"}});
  send(6);
  CHECK(pop("canary", "2") == keys{"0", "2", "4"});
  send(2);
  CHECK_FALSE(ask<group_deleted>(delete_group{{"canary"}}));
  must<group_updated>(update_group{.group = {"canary"}, .consume_enable = 0});
  close();
  CHECK(lane().problem == "its handover waits until group billing consumes topic orders");
  CHECK(pop("billing").empty());
  system.advance(20s);
  CHECK(pop_handed_over() == keys{"0", "2"});
  send(1);
  CHECK(pop("billing") == keys{"0"});
  CHECK(lane().state == lane_state::closed);
  CHECK(lane().lag == 0);
  CHECK(lane().delivered.total == 3);
  CHECK(must<lane_report>(describe_lanes{}).groups.front().delivered.total == 3);
  CHECK(history() == lane_history{.since = history().since, .retired = history().retired});
  CHECK_FALSE(ask<group_deleted>(delete_group{{"billing"}}));
  must<group_deleted>(delete_group{{"canary"}});
}

TEST_CASE_FIXTURE(lane_stage, "lanes: a key that changes sides waits for its own messages only") {
  order = pop_order::one_by_one;
  send(2);
  CHECK(pop("billing") == keys{"0", "1"});
  set_lane({{lane_percent_attribute, "100"}});
  send(2);
  CHECK(pop("canary", "0") == keys{"0", "1"});
  set_lane({{lane_percent_attribute, "0"}});
  send(2);
  CHECK(pop("billing") == keys{"1"});
  close();
  system.advance(20s);
  CHECK(pop("billing").empty());
  CHECK(pop_handed_over() == keys{"0"});
  CHECK(pop("billing") == keys{"0"});
}

TEST_CASE_FIXTURE(lane_stage, "lanes: the parent takes over while the consumers are absent") {
  set_lane({{lane_percent_attribute, "100"}, {lane_absence_attribute, "10000"}});
  send(2);
  CHECK(pop("billing").empty());
  CHECK(lane().state == lane_state::open);
  system.advance(12s);
  CHECK(lane().state == lane_state::absent);
  send(1);
  CHECK(pop("billing") == keys{"0"});
  CHECK(pop_handed_over() == keys{"0", "1"});
  CHECK(pop("canary").empty());
  send(1);
  CHECK(pop("canary") == keys{"0"});
  CHECK(pop("billing").empty());
}

TEST_CASE_FIXTURE(lane_stage, "lanes: the time as a learner does not count as a lane's absence") {
  set_lane({{lane_percent_attribute, "100"}, {lane_absence_attribute, "10000"}});
  CHECK(pop("billing").empty());
  must<duty_changed>(change_duty{broker_duty::joining, 0, {}});
  system.advance(12s);
  must<duty_changed>(change_duty{broker_duty::leading, 0, {}});
  CHECK(pop("billing").empty());
  CHECK(lane().state == lane_state::open);
}

TEST_CASE_FIXTURE(lane_stage, "lanes: a pull consumer is moved back until its commit is a proof") {
  SUBCASE("without a rate limit") {}
  SUBCASE("with one") { REQUIRE(refusal("billing", {{rate_limit_attribute, "1000"}}) == ""); }
  queue_offset from;
  CHECK(pull("billing", from).empty());
  commit(from);
  set_lane({{lane_filter_attribute, "region = 'eu'"}});
  send(4);
  CHECK(pull("billing", from) == keys{"1", "3"});
  commit(from);
  close();
  CHECK(pull("billing", from) == keys{"0", "2"});
  commit(from); // as before: it may not have processed them
  CHECK(lane().state == lane_state::handing_over);
  CHECK(pull("billing", from, "its successor") == keys{"0", "2"});
  puller = system.spawn_probe(); // a restart under the same client id
  CHECK(pull("billing", from, "its successor") == keys{"0", "2"});
  CHECK(must<lane_report>(describe_lanes{}).groups.front().delivered.total == 8);
  send(1);
  CHECK(pull("billing", from, "its successor") == keys{"0"});
  commit(from);
  CHECK(lane().state == lane_state::closed);
  CHECK(pull("billing", from).empty());
}

TEST_CASE_FIXTURE(lane_stage, "lanes: what a lane does not subscribe to reaches the parent") {
  const message_filter only_eu{{}, "region = 'eu'"};
  set_lane({{lane_percent_attribute, "100"}});
  send(4);
  CHECK(pop("billing").empty()); // it has passed them
  filter = only_eu;
  CHECK(pop("canary").empty());
  CHECK(pop_handed_over() == keys{"0", "1", "2", "3"});
  SUBCASE("at once") {}
  SUBCASE("after a restart") {
    system.advance(3s);
    stop("a");
    REQUIRE_FALSE(start("a"));
    system.advance(2s);
  }
  CHECK(lane().state == lane_state::open);
  send(4);
  CHECK(pop("canary") == keys{"0", "2"});
  filter = {};
  CHECK(pop("billing") == keys{"1", "3"});
  CHECK(pop_handed_over().empty());
}

TEST_CASE_FIXTURE(lane_stage, "lanes: an ordered lane with a narrower filter gets nothing") {
  order = pop_order::one_by_one;
  set_lane({{lane_percent_attribute, "100"}});
  SUBCASE("after its parent") { CHECK(pop("billing").empty()); }
  SUBCASE("before its parent") {}
  filter.properties = "region = 'eu'";
  CHECK(pop("canary").empty());
  send(2);
  CHECK(pop("canary").empty());
  CHECK(lane().problem.starts_with("it gets nothing of topic orders"));
  filter = {};
  CHECK(pop("billing") == keys{"0", "1"});
}

TEST_CASE_FIXTURE(lane_stage, "lanes: a FIFO lane can select by message group") {
  set_lane({{lane_filter_attribute, "__SHARDINGKEY IN ('0', '1')"}});
  must<group_updated>(update_group{.group = {"billing"}, .consume_orderly = 1});
  send(3);
  CHECK(pop("canary") == keys{"0", "1"});
  CHECK(pop("billing") == keys{"2"});
}

TEST_CASE_FIXTURE(lane_stage, "lanes: a filter that can split a message group is refused") {
  const attributes by_region{{lane_parent_attribute, "billing"},
                             {lane_filter_attribute, "region = 'eu'"}};
  const update_group make_fifo{.group = {"billing"}, .consume_orderly = 1};
  SUBCASE("for the lane of a FIFO group") {
    must<group_updated>(make_fifo);
    CHECK(refusal("canary", by_region).find("__SHARDINGKEY") != std::string::npos);
  }
  SUBCASE("when the group is to become FIFO") {
    set_lane(by_region);
    CHECK(code_of(ask<group_updated>(make_fifo).error()) == errc::invalid_parameter);
    close();
    must<group_updated>(make_fifo);
  }
}

TEST_CASE_FIXTURE(lane_stage, "lanes: consumers that turn out ordered get no split message group") {
  set_lane({{lane_filter_attribute, "region = 'eu'"}});
  send(2);
  order = pop_order::one_by_one;
  CHECK(pop("canary").empty());
  CHECK(pop("billing") == keys{"0", "1"});
  CHECK(lane().problem.starts_with("it gets nothing, because its filter can split"));
  set_lane({{lane_filter_attribute, "__SHARDINGKEY = '0'"}});
  send(2);
  CHECK(pop("canary") == keys{"0"});
  CHECK(lane().problem.empty());
}

TEST_CASE_FIXTURE(lane_stage,
                  "lanes: a new order takes no message that was passed before a restart") {
  set_lane({{lane_filter_attribute, "region = 'eu'"}});
  send(2);
  queue_offset from;
  CHECK(pull("billing", from) == keys{"1"}); // and it commits nothing
  stop("a");
  REQUIRE_FALSE(start("a"));
  system.advance(2s);
  order = pop_order::one_by_one;
  CHECK(pop("canary") == keys{"0"});
}

TEST_CASE_FIXTURE(lane_stage, "lanes: a group and its lane pop only their FIFO topic in order") {
  topic_config payments;
  payments.topic = {"payments"};
  payments.read_queues = payments.write_queues = 1;
  payments.attributes[message_type_attribute] = "FIFO";
  must<topic_changed>(update_topic{payments});
  std::string group = "billing";
  SUBCASE("without lanes") {}
  SUBCASE("its lane") {
    CHECK(pop("billing", {}, "payments").empty());
    CHECK(pop("billing").empty());
    set_lane({{lane_percent_attribute, "100"}});
    group = "canary";
  }
  system.advance(std::chrono::seconds{3});
  for (int round = 0; round < 2; ++round) {
    send(2, "payments");
    send(2);
  }
  CHECK(pop(group, "0", "payments") == keys{"0", "1", "1"});
  CHECK(pop(group, "0") == keys{"0", "0", "1", "1"});
}

TEST_CASE_FIXTURE(lane_stage, "lanes: the lane of an ordered parent pops in order") {
  order = pop_order::one_by_one;
  CHECK(pop("billing").empty());
  order = pop_order::none;
  set_lane({{lane_percent_attribute, "100"}});
  send(2);
  send(2);
  CHECK(pop("canary", "0") == keys{"0", "1", "1"});
}

TEST_CASE_FIXTURE(lane_stage, "lanes: the lane of an ordered parent pulls only with locks") {
  SUBCASE("an orderly one") { order = pop_order::one_by_one; }
  SUBCASE("a FIFO group") {
    must<group_updated>(update_group{.group = {"billing"}, .consume_orderly = 1});
  }
  set_lane({{lane_percent_attribute, "100"}});
  send(2);
  CHECK(pop("billing").empty());
  queue_offset from;
  CHECK(pull("canary", from).empty());
  CHECK(lane().problem.find("give its consumers the order") != std::string::npos);
  system.advance(3s);
  CHECK(pop_handed_over() == keys{"0", "1"});
  send(1);
  CHECK(pop("billing") == keys{"0"});
  must<locked_queues>(lock_queues{{"canary"}, {"test"}, {{{"orders"}, {0}}}});
  system.advance(3s);
  send(1);
  from = {3};
  CHECK(pull("canary", from) == keys{"0"});
}

TEST_CASE_FIXTURE(lane_stage, "lanes: a reset of the parent replays what a closed lane has got") {
  const reset_offsets to_first{{"billing"}, {{{{"orders"}, {0}}, {0}}}};
  set_lane({{lane_filter_attribute, "region = 'eu'"}});
  send(4);
  std::string unfinished;
  SUBCASE("before the parent has passed it") {}
  SUBCASE("during the handover") { unfinished = "2"; }
  CHECK(pop("canary", unfinished) == keys{"0", "2"});
  close();
  must<offsets_committed>(to_first);
  system.advance(3s);
  stop("a");
  REQUIRE_FALSE(start("a"));
  system.advance(2s);
  CHECK(pop("billing") == keys{"0", "1", "2", "3"});
}

TEST_CASE_FIXTURE(lane_stage, "lanes: an ordered parent is reset only after the handover") {
  const reset_offsets to_first{{"billing"}, {{{{"orders"}, {0}}, {0}}}};
  order = pop_order::one_by_one;
  set_lane({{lane_percent_attribute, "100"}});
  send(2);
  CHECK(pop("canary", "0") == keys{"0", "1"});
  close();
  const auto refused = ask<offsets_committed>(to_first);
  REQUIRE_FALSE(refused);
  CHECK(sentence(refused.error()).find("its lane canary is handing over") != std::string::npos);
  CHECK(pop("billing").empty());
  system.advance(20s);
  CHECK(pop_handed_over() == keys{"0"});
  must<offsets_committed>(to_first);
  CHECK(pop("billing") == keys{"0", "1"});
}

TEST_CASE_FIXTURE(lane_stage,
                  "lanes: each rule applies to its messages, also before a first read") {
  set_lane({{lane_percent_attribute, "100"}});
  send(2);
  set_lane({{lane_percent_attribute, "0"}});
  send(1);
  set_lane({{lane_filter_attribute, "region = 'us'"}, {lane_percent_attribute, "100"}});
  send(4);
  CHECK(pop("canary") == keys{"0", "1", "1", "3"});
  CHECK(pop("billing") == keys{"0", "0", "2"});
}

TEST_CASE_FIXTURE(lane_stage, "lanes: a rule stays in force for a topic that was only subscribed") {
  set_lane({{lane_percent_attribute, "100"}});
  send(2);
  join_consumer_group member;
  member.group = {"billing"};
  member.client = {"billing-1"};
  member.subscriptions = {{{"orders"}}};
  REQUIRE(system.ask_from<group_joined>(puller, broker("a"), member));
  set_lane({{lane_percent_attribute, "0"}});
  const leave_consumer_group leave{member.group, member.client}; // nobody pops a member's queue
  REQUIRE(system.ask_from<group_left>(puller, broker("a"), leave));
  send(1);
  CHECK(pop("billing") == keys{"0"});
  CHECK(pop("canary") == keys{"0", "1"});
}

TEST_CASE_FIXTURE(lane_stage, "lanes: a topic that its consumers ignore goes to the parent") {
  set_lane({{lane_percent_attribute, "100"}});
  join_consumer_group member;
  member.group = {"canary"};
  member.client = {"canary-1"};
  member.subscriptions = {{{"invoices"}}};
  send(2);
  for (int round = 0; round < 12; ++round) {
    REQUIRE(system.ask_from<group_joined>(puller, broker("a"), member));
    CHECK(pop("billing").empty());
  }
  CHECK(pop_handed_over() == keys{"0", "1"});
  send(1);
  CHECK(pop("billing") == keys{"0"});
  CHECK(lane().state == lane_state::open);
  CHECK(lane().lag == 0);
}

TEST_CASE_FIXTURE(lane_stage, "lanes: a handover ends if the parent does not consume the topic") {
  set_lane({{lane_percent_attribute, "100"}});
  send(2);
  CHECK(pop("canary", "1") == keys{"0", "1"});
  close();
  system.advance(3s);
  CHECK(lane().state == lane_state::handing_over);
  join_consumer_group member;
  member.group = {"billing"};
  member.client = {"billing-1"};
  member.subscriptions = {{{"invoices"}}};
  REQUIRE(system.ask_from<group_joined>(puller, broker("a"), member));
  system.advance(3s);
  CHECK(lane().state == lane_state::closed);
  CHECK(pop("billing").contains("1"));
}

TEST_CASE_FIXTURE(lane_stage, "lanes: retries stay with a lane while its parent only pulls") {
  queue_offset from;
  CHECK(pull("billing", from).empty());
  set_lane({{lane_percent_attribute, "100"}});
  send(1);
  queue_offset of_lane;
  CHECK(pull("canary", of_lane) == keys{"0"});
  const auto failed =
    must<pulled_messages>(pull_messages{{"canary"}, {"test"}, {"orders"}, {0}, {0}, 1, 1, {}, {}});
  must<send_receipt>(return_messages{{"canary"}, failed.records, 1, 1});
  must<offsets_committed>(commit_offsets{{"canary"}, {"test"}, {{{{"orders"}, {0}}, {1}}}});
  close();
  CHECK(pull("billing", from).empty());
  CHECK(lane().problem.starts_with("its retries wait until group billing has a push or pop"));
  CHECK_FALSE(ask<group_deleted>(delete_group{{"canary"}}));
  CHECK(pop("billing").empty());
  CHECK(pop_handed_over() == keys{"0"});
  must<group_deleted>(delete_group{{"canary"}});
}

TEST_CASE_FIXTURE(lane_stage, "lanes: a handover ends when its messages have expired") {
  set_lane({{lane_percent_attribute, "100"}});
  send(2);
  CHECK(pop("canary", "1").size() == 2);
  must<offsets_committed>(reset_offsets{{"canary"}, {{{{"orders"}, {0}}, {0}}}});
  close();
  system.advance(3s);
  CHECK(lane().state == lane_state::handing_over);
  auto orders = must<topic_configs>(get_topic_configs{{"orders"}}).topics.at(0);
  orders.attributes[retention_attribute] = "60s";
  must<topic_changed>(update_topic{orders});
  system.advance(5min);
  CHECK(lane().state == lane_state::closed);
}

TEST_CASE_FIXTURE(lane_stage, "lanes: a group in other use does not become a lane") {
  send(1);
  CHECK(pop("shipping").size() == 1);
  CHECK(refusal("shipping", {{lane_parent_attribute, "billing"}}).find("has consumed topic orders")
        != std::string::npos);
  must<group_updated>(update_group{.group = {"unused"}, .retry_times_max = 3});
  CHECK(refusal("unused", {{lane_parent_attribute, "billing"}}) == "");
}

TEST_CASE_FIXTURE(lane_stage, "lanes: what cannot work is refused by name") {
  set_lane({});
  CHECK(refusal("canary", {{lane_percent_attribute, "5"}}).ends_with("its parent in lane.parent"));
  CHECK(
    refusal("canary", {{lane_parent_attribute, "other"}}).ends_with("close and delete it first"));
  CHECK(refusal("x", {{lane_parent_attribute, "canary"}}).ends_with("a lane cannot have lanes"));
  CHECK(refusal("billing", {{lane_parent_attribute, "x"}}).ends_with("a lane cannot have lanes"));
  CHECK(refusal("x", {{lane_parent_attribute, "x"}}).ends_with("another name than its parent"));
  CHECK(refusal("x", {{lane_percent_attribute, "101"}}).ends_with("a number from 0 to 100"));
  CHECK(refusal("x", {{lane_filter_attribute, "a = '\xff'"}}).ends_with("must be UTF-8"));
  CHECK(refusal("x", {{lane_filter_attribute, "a ="}}).find("column") != std::string::npos);
  const auto broadcast = ask<pulled_messages>(
    pull_messages{{"canary"}, {"test"}, {"orders"}, {0}, {0}, 1, 1, {}, {}, true});
  REQUIRE_FALSE(broadcast);
  CHECK(sentence(broadcast.error()).ends_with("lanes do not work with broadcasting"));
}

TEST_CASE_FIXTURE(lane_stage, "rate limits: responses are delayed, and a change applies at once") {
  send_async(3'000);
  system.advance(2s);
  pull_messages next{{"billing"}, {"test"}, {"orders"}, {0}, {0}, 32, 1'000'000, 5s, {}};
  const auto pull_for = [&](std::chrono::seconds time) {
    const auto first = next.from;
    for (const auto end = system.now() + time; system.now() < end;)
      next.from = must<pulled_messages>(next).next;
    return next.from - first;
  };
  for (const std::int64_t limit : {200, 10}) {
    REQUIRE(refusal("billing", {{rate_limit_attribute, std::to_string(limit)}}) == "");
    pull_for(2s);
    CHECK(std::abs(pull_for(5s) - 5 * limit) <= limit / 4);
  }
  REQUIRE(refusal("billing", {{rate_limit_attribute, std::nullopt}}) == "");
  pull_for(1s);
  CHECK(next.from.value == 3'000);
}

} // namespace cafmq::test::lanes_test
