#include <algorithm>

#include "batching_fixture.hpp"

namespace send_batcher_backpressure_test {

using namespace cafmq;
using namespace std::chrono_literals;
using cafmq::test::bodies_of;

struct backpressure_fixture : cafmq::test::batching_fixture {
  const caf::error over_quota = make_quota_error("topic orders");

  backpressure_fixture() { sends.show(view_of({"a"}, {"a"}, 1), now); }

  /// As `producer::send_async` makes it.
  outgoing_run buffered(std::string body = "body", queue_choice* choice = nullptr) {
    auto run = one(send_mode::async, std::move(body), choice);
    run.sends.front().holds_room = true;
    return run;
  }
  void buffer_singles(int count, queue_choice* choice = nullptr) {
    for (int i = 0; i < count; ++i) {
      auto run = buffered(std::to_string(i), choice);
      run.sends.front().alone = true;
      sends.accept(std::move(run), now);
    }
  }
  void tick() { sends.expire(now += 50ms); }
  void refuse_for(std::chrono::seconds span, const caf::error& why) {
    for (const auto end = now + span; now < end; tick())
      for (const auto& request : sends.take_batches())
        sends.failed(request.number, why, now);
  }
  std::ptrdiff_t ended_with(errc code) const {
    return std::ranges::count(ends, code, &cafmq::test::ended_send::code);
  }
};

TEST_CASE_FIXTURE(backpressure_fixture, "backpressure: no send times out behind a slow broker") {
  buffer_singles(400);
  const auto started = now;
  while (!sends.idle()) {
    const auto requests = sends.take_batches();
    tick();
    for (const auto& request : requests)
      sends.succeeded(request.number, {});
  }
  CHECK(now - started > 3 * config.send_msg_timeout);
  CHECK(ended_with(errc::none) == 400);
}

TEST_CASE_FIXTURE(backpressure_fixture, "backpressure: all sends end once the broker stops") {
  buffer_singles(10);
  const auto requests = sends.take_batches();
  for (int i = 0; i < 40; ++i)
    tick();
  sends.succeeded(requests.front().number, {});
  const auto progressed = now;
  while (!sends.idle() && now - progressed < 1min)
    tick();
  CHECK(now - progressed == config.send_msg_timeout);
  CHECK(ends.size() == 10);
  CHECK(ended_with(errc::none) == 1);
}

TEST_CASE_FIXTURE(backpressure_fixture, "backpressure: a buffered send outwaits a rate quota, and "
                                        "a blocking one waits until its deadline") {
  sends.accept(buffered(), now);
  send(1);
  refuse_for(2s, over_quota);
  CHECK(ends.empty());
  refuse_for(60s, over_quota);
  REQUIRE(ends.size() == 1);
  CHECK(ends[0].sentence == sentence(over_quota));
  sends.succeeded(next_batch().number, {});
  CHECK(ended_with(errc::none) == 1);
}

TEST_CASE_FIXTURE(backpressure_fixture, "backpressure: a busy broker is asked once per tick, until "
                                        "the deadline") {
  const auto busy = make_error(errc::system_busy, "too many queues");
  sends.accept(buffered(), now);
  sends.failed(next_batch().number, busy, now);
  CHECK(sends.take_batches().empty());
  refuse_for(2s, busy);
  CHECK(ends.empty());
  refuse_for(2s, busy);
  REQUIRE(ends.size() == 1);
  CHECK(ends[0].sentence == "too many queues");
}

TEST_CASE_FIXTURE(backpressure_fixture, "backpressure: sends with a key keep their order") {
  queue_choice key{.key = "customer 7"};
  buffer_singles(20, &key);
  std::vector<std::string> stored;
  for (int turn = 0; turn < 100; ++turn, tick())
    for (const auto& request : sends.take_batches()) {
      if (turn % 2 == 0) {
        sends.failed(request.number, over_quota, now);
        continue;
      }
      stored.push_back(bodies_of(request).front());
      sends.succeeded(request.number, {});
    }
  REQUIRE(stored.size() == 20);
  for (std::size_t i = 0; i < stored.size(); ++i)
    CHECK(stored[i] == std::to_string(i));
}

TEST_CASE_FIXTURE(backpressure_fixture, "backpressure: without blockWhenFull a refusal is final") {
  config.block_when_full = false;
  send_batcher impatient{config, 0};
  impatient.show(view_of({"a"}, {"a"}, 1), now);
  impatient.accept(buffered(), now);
  impatient.failed(impatient.take_batches().at(0).number, over_quota, now);
  CHECK(ended_with(errc::system_busy) == 1);
}

} // namespace send_batcher_backpressure_test
