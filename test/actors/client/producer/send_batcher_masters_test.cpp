#include "batching_fixture.hpp"
#include "messages/master_probe.hpp"

namespace send_batcher_masters_test {

using namespace cafmq;
using namespace std::chrono_literals;
using cafmq::test::unique_key_in;
using fixture = cafmq::test::batching_fixture;

// The master of a broker name is lost, or changes, while sends are under way.

namespace {

struct masters_fixture : fixture {
  /// Lets time pass as the producer's actor does.
  void pass(std::chrono::milliseconds span) {
    for (const auto end = now + span; now < end;) {
      now += 1ms;
      if (sends.next_wake() && *sends.next_wake() <= now) sends.wake(now);
      if ((now - send_batcher::time_point{}) % 50ms == 0ms) sends.expire(now);
    }
  }
  void refuse(const test::batch& sent) {
    sends.failed(sent.number, make_error(errc::is_slave), now);
  }
};

} // namespace

TEST_CASE_FIXTURE(masters_fixture,
                  "M6: a send to a slave is tried until its time is up, and uses up no attempt") {
  sends.show(view_of({"a"}, {"a"}, 2), now);
  for (auto mode : {send_mode::sync, send_mode::async}) {
    sends.accept(one(mode), now);
    const auto start = now;
    std::string key;
    for (int i = 0; i < 100; ++i) {
      auto sent = next_batch();
      if (i == 0) key = unique_key_in(sent);
      CHECK(unique_key_in(sent) == key);
      CHECK_FALSE(sent.request.repeated); // a slave stores nothing
      refuse(sent);
      CHECK(sends.take_batches().empty());
      pass(20ms);
    }
    CHECK(now - start == 2s);
    sends.succeeded(next_batch().number, {});
    REQUIRE_FALSE(ends.empty());
    CHECK(ends.back().code == errc::none);
  }
  send(1);
  while (ends.size() < 3) {
    for (const auto& sent : sends.take_batches())
      refuse(sent);
    pass(10ms);
    REQUIRE(now.time_since_epoch() < 10s);
  }
  CHECK(ends[2].code == errc::broker_not_exist); // not in doubt: nobody has stored it
}

TEST_CASE_FIXTURE(masters_fixture,
                  "M6: while a master changes, one request at a time asks for it") {
  sends.show(view_of({"a"}, {"a"}, 4), now);
  for (int id = 0; id < 4; ++id)
    send_chosen({.queue = {{"orders"}, {"a"}, {id}}});
  auto first = sends.take_batches();
  REQUIRE(first.size() == 4);
  for (const auto& sent : first)
    refuse(sent);
  pass(20ms);
  auto question = next_batch();
  pass(20ms);
  CHECK(sends.take_batches().empty());
  sends.succeeded(question.number, {});
  CHECK(sends.take_batches().size() == 3);
  CHECK(sends.take_doubted_topics().size() == 1);
}

TEST_CASE_FIXTURE(masters_fixture, "M6: what a slave refuses goes to another master at once") {
  sends.show(view_of({"a", "b"}, {"a", "b"}, 1), now);
  send(1);
  auto sent = next_batch();
  refuse(sent);
  auto moved = next_batch();
  CHECK(moved.broker != sent.broker);
  CHECK(unique_key_in(moved) == unique_key_in(sent));
  send(1);
  CHECK(sends.take_batches().empty()); // it waits for the answer there, and does not ask the slave
  sends.succeeded(moved.number, {});
  CHECK(next_batch().broker == moved.broker);
}

TEST_CASE_FIXTURE(masters_fixture,
                  "M6: when one of two masters is killed, its sends are at the other in 40 ms") {
  sends.show(view_of({"a", "b"}, {"a", "b"}, 1), now);
  send(1);
  auto lost = next_batch();
  const bool was_a = lost.broker == link("a");
  sends.show(view_of({"a", "b"}, {was_a ? "b" : "a"}, 1), now);
  pass(return_wait - 1ms);
  CHECK(sends.take_batches().empty()); // perhaps only the connection was lost
  pass(1ms);
  const auto probe = next_batch();
  REQUIRE(is_master_probe(probe.request));
  sends.succeeded(probe.number, {}); // the name server misses it, too
  REQUIRE(sends.next_wake() <= now);
  sends.wake(now);
  auto moved = next_batch();
  CHECK(moved.broker == link(was_a ? "b" : "a"));
  CHECK(unique_key_in(moved) == unique_key_in(lost));
}

TEST_CASE_FIXTURE(masters_fixture,
                  "M6: with one broker name, sends wait for the slave that becomes its master") {
  auto before = view_of({"a"}, {"a"}, 1);
  sends.show(before, now);
  send(1);
  auto lost = next_batch();
  send(1);
  sends.show(view_of({"a"}, {}, 1), now);
  pass(700ms);
  CHECK(sends.take_batches().empty());
  auto after = view_of({"a"}, {}, 1);
  after.brokers[{"a"}] = link("the former slave of a");
  sends.show(after, now);
  auto again = next_batch();
  CHECK(again.request.repeated); // the slave may have it
  CHECK(unique_key_in(again) == unique_key_in(lost));
  sends.succeeded(again.number, {});
  sends.succeeded(next_batch().number, {});
  CHECK(ends.size() == 2);
}

} // namespace send_batcher_masters_test
