#include <array>
#include <caf/io/middleman.hpp>
#include <doctest/doctest.h>
#include <future>
#include <latch>
#include <vector>

#include "runtime/system/actor_system.hpp"
#include "runtime/system/event_loop.hpp"

namespace cafmq::test::event_loop_test {
namespace {

using namespace std::chrono_literals;

/// Stands in for an actor. The loop releases it once after each turn.
class fake_actor : public caf::resumable {
public:
  subtype_t subtype() const override { return io_actor; }
  void intrusive_ptr_add_ref_impl() override {}
};

/// Has `turns` messages, and sends itself each but the first.
class busy_actor : public fake_actor {
public:
  busy_actor(caf::execution_unit& home, int turns) : home_(home), turns_(turns) {}

  resume_result resume(caf::execution_unit*, std::size_t) override {
    loops.push_back(event_loop::current());
    if (--turns_ > 0) home_.exec_later(this);
    return awaiting_message;
  }
  void intrusive_ptr_release_impl() override {
    if (turns_ == 0) finished.count_down();
  }

  std::vector<event_loop*> loops;
  std::latch finished{1};

private:
  caf::execution_unit& home_;
  int turns_;
};

/// Waits for a disk until the test lets it go on.
class stalling_actor : public fake_actor {
public:
  resume_result resume(caf::execution_unit*, std::size_t) override {
    started.count_down();
    disk.wait();
    return awaiting_message;
  }
  void intrusive_ptr_release_impl() override { finished.count_down(); }

  std::latch started{1}, disk{1}, finished{1};
};

/// The system is last, so that its threads have ended before the actors go.
struct stage {
  std::array<stalling_actor, event_loop::stalled_jobs_max + 1> stalling;
  owned_actor_system system = make_actor_system({.scheduler_threads = 1, .io_threads = 1});
  event_loop& loop = dynamic_cast<event_loop&>(system->middleman().backend());

  /// Whether the loop runs what is scheduled now.
  bool responds() {
    std::packaged_task<event_loop*()> task{&event_loop::current};
    auto where = task.get_future();
    loop.post(std::move(task));
    return where.wait_for(30s) == std::future_status::ready && where.get() == &loop;
  }
};

} // namespace

TEST_CASE_FIXTURE(stage, "event_loop: whoever sends, an actor runs in its loop") {
  constexpr int turns = 100; // more than the sockets wait for
  busy_actor from_outside{loop, turns};
  busy_actor from_inside{loop, turns};
  loop.exec_later(&from_outside);
  loop.post([&] { loop.exec_later(&from_inside); });
  for (auto* actor : {&from_outside, &from_inside}) {
    actor->finished.wait();
    REQUIRE(actor->finished.try_wait()); // ThreadSanitizer does not see into libstdc++'s wait
    CHECK(actor->loops == std::vector<event_loop*>(turns, &loop));
  }
  CHECK(responds());
  CHECK(event_loop::current() == nullptr);
}

TEST_CASE_FIXTURE(stage, "event_loop: it goes on while disk jobs stall, again and again") {
  for (auto& actor : stalling) {
    loop.disk_home().exec_later(&actor);
    actor.started.wait();
    CHECK(responds());
    actor.disk.count_down();
    actor.finished.wait();
    CHECK(responds());
  }
}

TEST_CASE_FIXTURE(stage, "event_loop: beyond the limit of stalled jobs, only disk jobs wait") {
  for (auto& actor : stalling)
    loop.disk_home().exec_later(&actor);
  CHECK(responds());
  CHECK_FALSE(stalling.back().started.try_wait());
  stalling.front().disk.count_down();
  stalling.back().started.wait();
  CHECK(responds());
  for (std::size_t i = 1; i < stalling.size(); ++i)
    stalling[i].disk.count_down();
  for (auto& actor : stalling)
    actor.finished.wait();
}

TEST_CASE_FIXTURE(stage, "event_loop: other threads never wait for a busy loop") {
  constexpr int jobs = 20'000; // a pipe holds 8,192
  auto& blocker = stalling.front();
  loop.exec_later(&blocker);
  blocker.started.wait();
  int done = 0;
  for (int i = 0; i < jobs; ++i)
    loop.post([&done] { ++done; });
  blocker.disk.count_down();
  REQUIRE(responds());
  CHECK(done == jobs);
}

TEST_CASE_FIXTURE(stage, "event_loop: deferred work runs in order, after other jobs") {
  std::vector<int> order;
  std::latch finished{1};
  loop.post([&] {
    loop.defer([&] {
      order.push_back(2);
      loop.post([&] { order.push_back(3); });
    });
    loop.defer([&] { order.push_back(4); });
    loop.defer([&] { finished.count_down(); });
    loop.post([&] { order.push_back(1); });
  });
  finished.wait();
  REQUIRE(responds());
  CHECK(order == std::vector{1, 2, 3, 4});
}

TEST_CASE_FIXTURE(stage, "event_loop: a write runs after the jobs of its turn, before any sleep") {
  std::promise<std::string> written;
  std::string output;
  loop.post([&] {
    loop.at_end_of_turn([&] { written.set_value(output); });
    output += "first";
    loop.post([&] { output += " second"; });
  });
  auto result = written.get_future();
  REQUIRE(result.wait_for(30s) == std::future_status::ready);
  CHECK(result.get() == "first second");
}

TEST_CASE_FIXTURE(stage, "event_loop: a busy actor does not starve deferred work") {
  busy_actor busy{loop, 100};
  std::size_t turns_before = 0;
  loop.post([&] {
    loop.defer([&] { turns_before = busy.loops.size(); });
    loop.exec_later(&busy);
  });
  busy.finished.wait();
  REQUIRE(responds());
  CHECK(turns_before > 0);
  CHECK(turns_before <= 16);
}

} // namespace cafmq::test::event_loop_test
