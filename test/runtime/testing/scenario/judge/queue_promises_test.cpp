#include <doctest/doctest.h>

#include "runtime/testing/scenario/judge/promises.hpp"
#include "runtime/testing/scenario/judge/told_run.hpp"

namespace cafmq::scenario::queue_promises_test::queue_promises_test {
namespace {

bool keeps(const told_run& told, verdict (*promise)(const evidence&)) {
  return promise({told.of, told.run}).is_kept;
}
std::string detail(const told_run& told, verdict (*promise)(const evidence&)) {
  return promise({told.of, told.run}).detail;
}

told_run ten_messages() {
  told_run told;
  for (std::int64_t i = 0; i < 10; ++i)
    told.goes_well(static_cast<int>(i) * 1'000, i);
  return told;
}

TEST_CASE("queue promises: a run in which all goes well keeps them") {
  const auto told = ten_messages();
  for (auto* promise : {offsets_have_no_gaps, each_offset_is_one_message, senders_order_is_kept,
                        commits_are_not_ahead_of_the_log, all_nodes_know_the_same_topics})
    CHECK(keeps(told, promise));
}

TEST_CASE("offsets have no gaps: inside, at the end, or with a second message") {
  auto inside = ten_messages();
  inside.run.end.messages.erase(inside.run.end.messages.begin() + 4);
  CHECK(detail(inside, offsets_have_no_gaps)
        == "nothing is at offset 4 in queue 0 of orders on broker-a, which ranges from 0 to 10");

  auto at_end = ten_messages();
  at_end.run.end.queues[0].end = 11;
  CHECK_FALSE(keeps(at_end, offsets_have_no_gaps));

  auto twice = ten_messages();
  twice.run.end.messages.push_back(twice.run.end.messages[3]);
  CHECK(
    detail(twice, offsets_have_no_gaps)
    == "message shop 3 is at offset 3 in queue 0 of orders on broker-a, which is taken or outside "
       "the queue");

  auto expired = ten_messages();
  expired.run.end.messages.erase(expired.run.end.messages.begin());
  expired.run.end.queues[0].begin.offset = 1;
  CHECK(keeps(expired, offsets_have_no_gaps));
}

TEST_CASE("each offset stands for one message: unless the log has lost its end in between") {
  const auto rewritten = [](deed fault, happening seen, int at, std::vector<std::string> settings) {
    told_run told{std::move(settings)};
    told.acknowledged(1'000, 0, 0);
    if (seen == happening::step_done)
      told.does(at, fault, {"broker-a"}, 1);
    else
      told.befalls(at, fault, seen, "broker-a");
    told.goes_well(3'000, 1);
    told.run.events.back().place.offset = 0;
    told.run.events[told.run.events.size() - 2].place.offset = 0;
    return keeps(told, each_offset_is_one_message);
  };
  const std::vector<std::string> unsynced{"flushDiskType=ASYNC_FLUSH"};
  CHECK_FALSE(rewritten(deed::kill, happening::killed, 2'000, unsynced));
  CHECK(rewritten(deed::power_cut, happening::lost_power, 2'000, unsynced));
  CHECK_FALSE(rewritten(deed::power_cut, happening::lost_power, 500, unsynced));
  CHECK_FALSE(rewritten(deed::power_cut, happening::lost_power, 2'000, {}));
  for (auto fault : {deed::tear_disk, deed::wipe_disk, deed::damage_disk})
    CHECK(rewritten(fault, happening::step_done, 2'000, {"flushDiskType=SYNC_FLUSH"}));
  CHECK_FALSE(rewritten(deed::fill_disk, happening::step_done, 2'000, {}));
}

TEST_CASE("each offset stands for one message: what a member reads is compared, too") {
  auto told = ten_messages();
  told.consumed(9'500, 3, 4);
  CHECK(
    detail(told, each_offset_is_one_message)
    == "offset 4 in queue 0 of orders on broker-a was message shop 4, and at 9.5 s it was message "
       "shop 3");
  auto mad = ten_messages();
  mad.consumed(9'500, 3, std::int64_t{1} << 60);
  CHECK(detail(mad, each_offset_is_one_message).ends_with("fewer messages were sent; 1 more"));
}

TEST_CASE("the order of senders is kept: for those that send one message after the other") {
  told_run told;
  told.acknowledged(1'000, 0, 1);
  told.acknowledged(2'000, 1, 0);
  told.stored(1, 0);
  told.stored(0, 1);
  CHECK(keeps(told, senders_order_is_kept));
  told.sender().in_order = true;
  CHECK(
    detail(told, senders_order_is_kept)
    == "message shop 1 is stored at offset 0 in queue 0 of orders on broker-a, before shop 0 at 1, "
       "which was sent earlier");
}

TEST_CASE("no group has committed more than there is: an end behind the log's is found") {
  auto told = ten_messages();
  told.run.end.positions[0].committed.offset = 11;
  CHECK(detail(told, commits_are_not_ahead_of_the_log)
        == "billing has committed offset 11 in queue 0 of orders on broker-a, and the log ends at "
           "10");
}

TEST_CASE("all nodes know the same topics: queues are compared broker by broker") {
  auto told = ten_messages();
  auto& of_server = told.run.end.topics[1].topics;
  of_server[0].queues = 8;
  CHECK(detail(told, all_nodes_know_the_same_topics)
        == "name-server reports 8 queues of orders on broker-a, and broker-a has 1");
  of_server.clear();
  CHECK(detail(told, all_nodes_know_the_same_topics)
        == "name-server reports 0 queues of orders on broker-a, and broker-a has 1");
  of_server = {{"orders", 1, {}}, {"TBW102", 8, {}}}; // on all brokers; not a topic of the story
  CHECK(keeps(told, all_nodes_know_the_same_topics));
}

} // namespace
} // namespace cafmq::scenario::queue_promises_test::queue_promises_test
