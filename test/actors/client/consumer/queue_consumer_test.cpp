#include <doctest/doctest.h>

#include "actors/client/consumer/queue_stage.hpp"

using namespace cafmq;
using namespace std::chrono_literals;
using test::empty;
using test::has_committed;
using test::queue_stage;

TEST_CASE("C12 queue_consumer: a new group asks for bounds or by time, another for its offset") {
  queue_stage first{{.from = consume_from::first_offset}};
  first.start(-1);
  auto bounds = first.asked<get_queue_bounds>();
  CHECK_FALSE(first.consumer->committable());
  first.consumer->answer(bounds.first, queue_bounds{{3}, {9}, 0, 0}, first.now, first.out);
  CHECK(first.asked<pull_messages>().second.from == queue_offset{3});

  queue_stage time{{.from = consume_from::timestamp}};
  time.start(-1);
  auto search = time.asked<search_offset>();
  CHECK(search.second.timestamp == 1'000);
  time.consumer->answer(search.first, found_offset{{7}}, time.now, time.out);
  CHECK(time.asked<pull_messages>().second.from == queue_offset{7});

  queue_stage assigned;
  assigned.consumer->start({}, queue_consumer::committed_offset::ask, assigned.now, assigned.out);
  auto fetch = assigned.asked<fetch_offsets>();
  assigned.consumer->answer(fetch.first, has_committed(6), assigned.now, assigned.out);
  CHECK(assigned.asked<pull_messages>().second.from == queue_offset{6});
}

TEST_CASE("queue_consumer: a question that fails or is not answered is asked again") {
  queue_stage s;
  s.start(-1);
  auto first = s.asked<get_queue_bounds>();
  s.pass(4s);
  auto second = s.asked<get_queue_bounds>();
  s.consumer->answer(first.first, queue_bounds{}, s.now, s.out); // too late
  CHECK(s.consumer->state() == queue_state::locating);
  s.consumer->fail(second.first, errc::topic_not_exist, s.now, s.out);
  s.pass(2s);
  CHECK(s.take<ask_about_queue>().empty());
  s.pass(1s);
  auto third = s.asked<get_queue_bounds>();
  s.consumer->answer(third.first, queue_bounds{{0}, {4}, 0, 0}, s.now, s.out);
  s.consumer->answer(s.asked<search_offset>().first, found_offset{{0}}, s.now, s.out);
  auto pull = s.asked<pull_messages>();
  CHECK(pull.second.from == queue_offset{0});
  s.consumer->fail(pull.first, errc::system_busy, s.now, s.out);
  CHECK(s.consumer->next_event(s.now) == s.now + 20ms);
  s.pass(20ms);
  s.asked<pull_messages>();
  s.pass(30s);
  s.asked<pull_messages>();
}

TEST_CASE("O2 queue_consumer: in order without a group, assigned queues need no lock") {
  consumer_config config{.orderly = true};
  config.sharing.strategy = "NONE";
  queue_stage s{config};
  s.start(0);
  REQUIRE(s.pulled(0, 3).size() == 1);
}

TEST_CASE("queue_consumer: without a link nothing is asked; progress of others is taken over") {
  queue_stage s;
  s.start(0);
  auto batches = s.pulled(0, 3);
  auto pull = s.asked<pull_messages>();
  s.consumer->link(false, s.now, s.out);
  s.consumer->answer(pull.first, empty(pull_status::no_new_message, 9), s.now, s.out);
  s.pass(60s);
  CHECK(s.take<ask_about_queue>().empty());
  s.consumer->link(true, s.now, s.out);
  CHECK(s.asked<pull_messages>().second.from == queue_offset{4});
  s.assign(0);
  CHECK_FALSE(batches[0].wanted.revoked());
  s.assign(20);
  CHECK(batches[0].wanted.revoked());
  s.answer(batches[0], {}, {0});
  CHECK(s.asked<pull_messages>().second.from == queue_offset{20});
}

TEST_CASE("queue_consumer: seeking waits for the running listeners, then goes on elsewhere") {
  queue_stage s;
  s.start(50);
  auto batches = s.pulled(50, 53);
  s.out.clear();
  s.consumer->seek({10}, s.now, s.out);
  CHECK(s.take<recall_queue>().size() == 1);
  s.answer(batches[0]);
  CHECK(s.asked<pull_messages>().second.from == queue_offset{10});
}

TEST_CASE("queue_consumer: a new assignment does not undo a seek backwards") {
  queue_stage s;
  s.start(50);
  s.out.clear();
  s.consumer->seek({10}, s.now, s.out);
  auto batches = s.pulled(10, 13);
  s.assign(50); // as far as the group had come before the seek
  CHECK_FALSE(batches[0].wanted.revoked());
  s.consumer->commits().sent({60});
  s.assign(60);
  CHECK_FALSE(batches[0].wanted.revoked());
  s.assign(61);
  CHECK(batches[0].wanted.revoked());
}

TEST_CASE("queue_consumer: in order, a lost link drops what was fetched, which others may fetch") {
  queue_stage s{{.orderly = true, .consume_message_batch_max_size = 1}};
  s.start(0);
  s.consumer->lock(true, s.now, s.now, s.out);
  auto batch = s.pulled(0, 3).at(0);
  CHECK(s.context.bytes > 0);
  s.consumer->link(false, s.now, s.out);
  CHECK(batch.wanted.revoked());
  s.answer(batch);
  CHECK(s.context.bytes == 0);
  CHECK(s.consumer->committable() == queue_offset{1});
  s.consumer->link(true, s.now, s.out);
  s.out.clear();
  s.consumer->lock(true, s.now, s.now, s.out);
  auto fetch = s.asked<fetch_offsets>();
  s.consumer->answer(fetch.first, has_committed(0), s.now, s.out);
  CHECK(s.asked<pull_messages>().second.from == queue_offset{1});
}

TEST_CASE("queue_consumer: in order, a lost link does not undo a seek backwards") {
  queue_stage s{{.orderly = true}};
  s.start(100);
  s.consumer->lock(true, s.now, s.now, s.out);
  s.consumer->seek({10}, s.now, s.out);
  s.out.clear();
  s.consumer->link(false, s.now, s.out);
  s.consumer->link(true, s.now, s.out);
  s.consumer->lock(true, s.now, s.now, s.out);
  auto fetch = s.asked<fetch_offsets>();
  s.consumer->answer(fetch.first, has_committed(100), s.now, s.out);
  CHECK(s.asked<pull_messages>().second.from == queue_offset{10});
}

TEST_CASE("queue_consumer: what waits for its redelivery wakes no queue that is stopping") {
  queue_stage s;
  s.start(0);
  auto batches = s.pulled(0, 2);
  s.pulled(3, 5);
  s.answer(batches[0], {{0}});
  s.consumer->seek({50}, s.now, s.out); // waits for the second batch
  s.pass(10s);
  CHECK(s.consumer->state() == queue_state::restarting);
  CHECK(s.consumer->next_event(s.now).value_or(s.now + 1s) > s.now);
}

TEST_CASE("O3 queue_consumer: a lock that is not renewed for 30 s stops pulls and listeners") {
  queue_stage s{{.orderly = true}};
  s.start(0);
  s.consumer->lock(true, s.now, s.now, s.out);
  auto batches = s.pulled(0, 3);
  s.pass(29s);
  CHECK_FALSE(batches[0].wanted.revoked());
  s.out.clear();
  s.pass(1s);
  CHECK(batches[0].wanted.revoked());
  s.answer(batches[0], {}, {0});
  CHECK(s.take<deliver_batch>().empty());
  // Renewed before the broker's 60 s are over: nobody else had it, so it goes on.
  s.consumer->lock(true, s.now, s.now, s.out);
  CHECK(s.take<deliver_batch>().size() == 1);
}

TEST_CASE("O4 queue_consumer: after a refused lock the queue begins at the committed offset") {
  queue_stage s{{.orderly = true}};
  s.start(0);
  s.consumer->lock(true, s.now, s.now, s.out);
  auto batches = s.pulled(0, 3);
  s.out.clear();
  s.consumer->lock(false, s.now, s.now, s.out);
  CHECK(batches[0].wanted.revoked());
  s.answer(batches[0], {}, {0});
  s.consumer->lock(true, s.now, s.now, s.out);
  auto fetch = s.asked<fetch_offsets>();
  s.consumer->answer(fetch.first, has_committed(2), s.now, s.out);
  CHECK(s.asked<pull_messages>().second.from == queue_offset{2});
}

TEST_CASE("C2 queue_consumer: leaving, what was begun is finished and the rest given back") {
  queue_stage s;
  s.start(0);
  auto batch = s.pulled(0, 9).at(0);
  s.take<ask_about_queue>();
  auto all = batch_part{batch.begin, batch.end, batch.count};
  auto first = front_of(batch.records, all, 2);
  auto second = front_of(batch.records, {first.end, all.end, 0}, 1);
  s.tell({batch.delivery, {second}, {}, no_offset, {}}); // the first two take longer
  CHECK(s.consumer->committable() == queue_offset{0});
  s.consumer->leave(s.now, s.out);
  CHECK(s.take<recall_queue>().size() == 1);
  CHECK_FALSE(batch.wanted.revoked());
  s.context.deliveries.at(batch.delivery).open = first.bytes(); // seven messages came back
  CHECK(s.consumer->state() == queue_state::leaving);
  s.tell({batch.delivery, {first}, {}, no_offset, {}});
  CHECK(s.consumer->state() == queue_state::left);
  CHECK(s.consumer->committable() == queue_offset{3});
}

TEST_CASE("C2 queue_consumer: leaving, what has failed gets a last try, until one fails again") {
  for (bool succeeds : {true, false}) {
    CAPTURE(succeeds);
    queue_stage s;
    s.start(0);
    auto batch = s.pulled(0, 9).at(0);
    s.answer(batch, {{2}, {5}});
    s.out.clear();
    s.consumer->leave(s.now, s.out);
    auto tries = s.take<deliver_batch>();
    REQUIRE(tries.size() == 2);
    if (succeeds) {
      s.answer(tries[0].batch);
      s.answer(tries[1].batch);
      CHECK(s.consumer->committable() == queue_offset{10});
    } else {
      s.answer(tries[0].batch, {{2}});
      CHECK(s.take<recall_queue>().size() == 1);
      s.give_back(tries[1].batch);
      CHECK(s.consumer->committable() == queue_offset{2});
    }
    CHECK(s.take<deliver_batch>().empty());
    CHECK(s.consumer->state() == queue_state::left);
  }
}

TEST_CASE("queue_consumer: leaving does not wait for ever for what is unfinished") {
  queue_stage s;
  s.start(0);
  auto batch = s.pulled(0, 9).at(0);
  s.consumer->leave(s.now, s.out);
  s.out.clear();
  CHECK(s.consumer->next_event(s.now) == s.now + 5s);
  s.pass(5s);
  CHECK(batch.wanted.revoked());
  CHECK(s.take<recall_queue>().size() == 1);
  s.answer(batch, {}, {4});
  CHECK(s.consumer->state() == queue_state::left);
  CHECK(s.consumer->committable() == queue_offset{4});
}

TEST_CASE("queue_consumer: a queue that is ours again before it has left goes on where it was") {
  queue_stage s;
  s.start(0, {7, 1});
  auto batch = s.pulled(0, 9).at(0);
  s.consumer->leave(s.now, s.out);
  SUBCASE("its topic is the same") {
    s.assign(-1, {7, 1}); // nothing was committed yet
    CHECK(s.consumer->state() == queue_state::returning);
    s.out.clear();
    s.answer(batch);
    CHECK(s.asked<pull_messages>().second.from == queue_offset{10});
  }
  SUBCASE("its topic was deleted and made again") {
    s.assign(3, {8, 1});
    s.out.clear();
    s.answer(batch);
    auto pull = s.asked<pull_messages>().second;
    CHECK(pull.from == queue_offset{3});
    CHECK(pull.history == queue_history{8, 1});
  }
}

TEST_CASE("O3 queue_consumer: a queue that is left while its listener works keeps its lease") {
  queue_stage s{{.orderly = true}};
  s.start(0);
  s.consumer->lock(true, s.now, s.now, s.out);
  auto batch = s.pulled(0, 3).at(0);
  s.consumer->leave(s.now, s.out);
  CHECK(batch.wanted.revoked());
  s.pass(20s);
  s.consumer->lock(true, s.now, s.now, s.out);
  CHECK(s.consumer->state() == queue_state::leaving);
  s.answer(batch);
  CHECK(s.consumer->state() == queue_state::left);
  CHECK(s.consumer->committable() == queue_offset{1});
}
