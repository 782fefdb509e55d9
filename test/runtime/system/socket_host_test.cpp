#include <atomic>
#include <caf/io/middleman.hpp>
#include <doctest/doctest.h>
#include <future>
#include <thread>
#include <vector>

#include "runtime/system/actor_system.hpp"
#include "runtime/system/socket_host.hpp"

namespace cafmq::test::socket_host_test {
namespace {

/// Stands in for an actor that has `turns` messages, and sends itself each but the first.
class busy_probe : public caf::resumable {
public:
  busy_probe(caf::execution_unit& home, int turns) : home_(home), turns_(turns) {}

  subtype_t subtype() const override { return io_actor; }
  resume_result resume(caf::execution_unit*, std::size_t) override {
    threads.push_back(std::this_thread::get_id());
    if (--turns_ > 0) home_.exec_later(this);
    return awaiting_message;
  }
  void intrusive_ptr_add_ref_impl() override {}
  void intrusive_ptr_release_impl() override {
    if (turns_ == 0) done.set_value();
  }

  std::vector<std::thread::id> threads;
  std::promise<void> done;

private:
  caf::execution_unit& home_;
  int turns_;
};

} // namespace

TEST_CASE("socket_host: whoever sends, all of it runs in the thread of the sockets") {
  auto system = make_actor_system({.scheduler_threads = 1});
  auto& sockets = system->middleman().backend();
  auto& host = *home_at_sockets(*system);
  constexpr int turns = 100; // more than the sockets wait for
  busy_probe from_outside{host, turns};
  host.exec_later(&from_outside);
  busy_probe from_there{host, turns};
  sockets.post([&] { host.exec_later(&from_there); });
  for (auto* probe : {&from_outside, &from_there}) {
    probe->done.get_future().wait();
    CHECK(probe->threads == std::vector(turns, sockets.thread_id()));
  }
}

TEST_CASE("socket_host: a system that an application has made has its sockets' own loop") {
  caf::actor_system_config config;
  config.load<caf::io::middleman>();
  caf::actor_system system{config};
  CHECK(home_at_sockets(system) == &system.middleman().backend());
}

} // namespace cafmq::test::socket_host_test
