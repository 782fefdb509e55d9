#include <caf/io/middleman.hpp>
#include <caf/resumable.hpp>
#include <doctest/doctest.h>
#include <future>
#include <memory>
#include <optional>
#include <thread>

#include "runtime/node/log_host.hpp"
#include "runtime/system/actor_system.hpp"
#include "runtime/system/event_loop.hpp"
#include "runtime/system/socket_host.hpp"

namespace cafmq::test::log_host_test {
namespace {

using namespace std::chrono_literals;

/// Stands in for a log: tells in which thread it was let run.
class thread_probe : public caf::resumable {
public:
  subtype_t subtype() const override { return io_actor; }
  resume_result resume(caf::execution_unit*, std::size_t) override {
    loop = event_loop::current();
    where_.set_value(std::this_thread::get_id());
    return awaiting_message;
  }
  void intrusive_ptr_add_ref_impl() override {}
  void intrusive_ptr_release_impl() override { released_.set_value(); }

  std::thread::id await() {
    released_.get_future().wait();
    return where_.get_future().get();
  }

  const event_loop* loop = nullptr; ///< after `await`

private:
  std::promise<std::thread::id> where_;
  std::promise<void> released_;
};

struct stage {
  owned_actor_system system = make_actor_system({.scheduler_threads = 1, .io_threads = 1});
  caf::io::network::multiplexer& sockets = system->middleman().backend();

  /// Whether the log runs in the thread of the sockets when something there sends to it.
  bool visits(log_host& host) {
    thread_probe log;
    sockets.post([&] { host.exec_later(&log); });
    log.await();
    return log.loop == &sockets;
  }
};

} // namespace

TEST_CASE_FIXTURE(stage, "log_host: the log visits the sockets' thread while the disk is quick") {
  log_host host{*system, true, 1h};
  CHECK(visits(host));
  host.flush_begins();
  CHECK(visits(host));
  host.flush_ends();
  CHECK(visits(host));
  log_host slow{*system, true, 0ms};
  CHECK(visits(slow));
  slow.flush_begins();
  CHECK_FALSE(visits(slow));
  slow.flush_ends();
  CHECK_FALSE(visits(slow));
}

TEST_CASE_FIXTURE(stage, "log_host: what other threads send runs in the log's own thread") {
  log_host host{*system, true, 1h};
  thread_probe log;
  host.exec_later(&log);
  const auto where = log.await();
  CHECK(where != sockets.thread_id());
  CHECK(where != std::this_thread::get_id());
  log_host apart{*system, false, 1h};
  CHECK_FALSE(visits(apart));
}

TEST_CASE_FIXTURE(stage, "log_host: every actor that the log wakes runs, in another thread") {
  struct ordinary_actor : thread_probe {
    subtype_t subtype() const override { return scheduled_actor; }
  };
  struct waking_log : thread_probe {
    resume_result resume(caf::execution_unit* unit, std::size_t limit) override {
      unit->exec_later(&first);
      unit->exec_later(&second);
      return thread_probe::resume(unit, limit);
    }
    ordinary_actor first, second;
  } log;
  log_host host{*system, false};
  host.exec_later(&log);
  const auto own = log.await();
  REQUIRE(log.second.await() != own);
  CHECK(log.first.await() != own);
}

TEST_CASE("log_host: it is there until the actor system has ended, for reminders that come late") {
  auto system = std::make_optional(make_actor_system({.scheduler_threads = 1}));
  auto host = std::make_shared<log_host>(**system, true);
  const std::weak_ptr<log_host> watched{host};
  keep_until_end(**system, host);
  host->end();
  host.reset();
  CHECK_FALSE(watched.expired());
  system.reset();
  CHECK(watched.expired());
}

} // namespace cafmq::test::log_host_test
