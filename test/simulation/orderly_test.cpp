#include <algorithm>
#include <doctest/doctest.h>
#include <memory>
#include <numeric>
#include <utility>

#include "support/consuming_stage.hpp"

namespace orderly_test {

using namespace cafmq;
using namespace std::chrono_literals;
using namespace cafmq::test;

namespace {

/// Consumes a message a second: each fails at first, and comes again after suspendCurrentQueueTime.
std::shared_ptr<listener_script> slow() {
  auto script = std::make_shared<listener_script>();
  script->consume = [failed = std::int64_t{-1}](const heard& one) mutable {
    return std::exchange(failed, one.offset) == one.offset;
  };
  return script;
}

/// Two members; "m1", which is slow, has fetched more from one of its queues than it consumes in
/// three minutes, so that pulls play no part in what it does next.
struct backlog_stage : consuming_stage {
  backlog_stage() {
    consume("m1", in_order(), orders(), slow());
    consume("m2", in_order(), orders());
    pass(1s);
    auto owner = owners("billing");
    queue = owner.at(0) == "m1" ? 0 : 3;
    REQUIRE(owner.at(queue) == "m1");
    for (int i = 0; i < 200; ++i)
      send("orders", queue, std::to_string(i));
    pass(10s);
  }

  /// When a member consumed messages of the queue.
  std::vector<caf::actor_clock::time_point> times_of(const std::string& member) const {
    std::vector<caf::actor_clock::time_point> times;
    for (const auto& one : log)
      if (one.consumer == member && one.queue.id.value == queue) times.push_back(one.at);
    return times;
  }

  std::int32_t queue = 0;
};

std::vector<std::int64_t> up_to(std::int64_t count) {
  std::vector<std::int64_t> offsets(static_cast<std::size_t>(count));
  std::iota(offsets.begin(), offsets.end(), 0);
  return offsets;
}

} // namespace

TEST_CASE("O2 orderly: per queue one message after the other, in the order of offsets") {
  consuming_stage s;
  s.consume("m1", in_order(), orders());
  s.consume("m2", in_order(), orders());
  s.pass(1s);
  s.send_many("orders", 100);
  s.pass(10s);
  for (int queue = 0; queue < 4; ++queue)
    CHECK(s.order_of(queue) == up_to(25));
  CHECK(s.committed("billing").at(3) == 25);
}

TEST_CASE("O2, C8 orderly: a failure holds its queue, and only that") {
  consuming_stage s;
  auto script = std::make_shared<listener_script>();
  bool broken = true;
  script->consume = [&](const heard& one) { return !(broken && one.body == "5"); };
  s.consume("m1", in_order(), orders(), script);
  s.pass(1s);
  s.send_many("orders", 40);
  s.pass(30s);
  CHECK(s.order_of(1) == up_to(1)); // "5" is its second message
  CHECK(s.order_of(0) == up_to(10));
  CHECK(s.committed("billing").at(1) == 1);
  broken = false;
  s.pass(1s);
  CHECK(s.order_of(1) == up_to(10));
}

TEST_CASE(
  "O3 orderly: who cannot renew its lock stops within 30 s, though it is a member with messages") {
  backlog_stage s;
  s.lose_locks("m1");
  auto lost = s.system.now();
  s.pass(150s);
  CHECK(s.owners("billing").at(s.queue) == "m1");
  auto times = s.times_of("m1");
  REQUIRE_FALSE(times.empty());
  CHECK(times.back() > lost + 8s); // it was renewed 20 s before at most
  CHECK(times.back() < lost + 30s);
  // As soon as it gets the lock again it goes on.
  s.lose_locks("m1", false);
  s.pass(40s);
  CHECK(s.times_of("m1").back() > lost + 150s);
  CHECK(s.times_of("m2").empty());
}

TEST_CASE("O3 orderly: who is cut off stops long before the next one starts") {
  backlog_stage s;
  s.silence("m1");
  auto lost = s.system.now();
  s.pass(150s);
  CHECK(s.owners("billing").at(s.queue) == "m2");
  auto first = s.times_of("m1"), second = s.times_of("m2");
  REQUIRE_FALSE(first.empty());
  REQUIRE_FALSE(second.empty());
  CHECK(first.back() > lost + 8s);
  CHECK(first.back() < lost + 30s);
  CHECK(second.front() > lost + 60s);
}

TEST_CASE("O3 orderly: a queue whose listener hangs stays with its living owner, until that dies") {
  consuming_stage s;
  auto hanging = std::make_shared<listener_script>();
  hanging->hangs = true;
  s.consume("m1", in_order(), orders(), hanging);
  s.pass(1s);
  s.send_many("orders", 4);
  s.consume("m2", in_order(), orders());
  s.pass(150s); // queueReleaseTimeout is 20 s, a lock's life 60 s
  CHECK(s.bodies("m2").empty());
  s.kill_process("m1");
  s.pass(1s);
  CHECK(s.bodies("m2").size() == 4);
}

TEST_CASE("O4 orderly: after a crash the next owner repeats from the last commit, in order") {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    consuming_stage s{seed};
    s.consume("m1", in_order(), orders());
    s.consume("m2", in_order(), orders());
    s.pass(1s);
    s.send_many("orders", 40);
    s.pass(6s);
    s.send_many("orders", 40);
    s.kill_process("m1");
    s.send_many("orders", 40);
    s.pass(80s);
    for (int queue = 0; queue < 4; ++queue) {
      std::int64_t furthest = -1, repeats = 0;
      for (auto offset : s.order_of(queue)) {
        CHECK(offset <= furthest + 1);
        if (offset <= furthest) ++repeats;
        furthest = std::max(furthest, offset);
      }
      CHECK(furthest == 29);
      CHECK(repeats <= 10);
    }
  }
}

TEST_CASE("O5 orderly: inside a queue order stays when the broker restarts or queues are added") {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    consuming_stage s{seed};
    s.consume("m1", in_order(), orders());
    s.consume("m2", in_order(), orders());
    s.pass(1s);
    s.send_many("orders", 40);
    s.alter_topic("orders", 6, 6);
    s.pass(1s);
    s.send_many("orders", 60, 6);
    s.kill_broker("broker-a");
    s.pass(5s);
    s.start_broker();
    s.pass(40s);
    s.send_many("orders", 60, 6);
    s.pass(40s);
    for (int queue = 0; queue < 6; ++queue) {
      std::int64_t furthest = -1;
      for (auto offset : s.order_of(queue)) {
        CHECK(offset <= furthest + 1);
        furthest = std::max(furthest, offset);
      }
      CHECK(furthest == (queue < 4 ? 29 : 19));
    }
  }
}

} // namespace orderly_test
