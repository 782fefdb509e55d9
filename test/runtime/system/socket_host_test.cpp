#include <algorithm>
#include <caf/io/middleman.hpp>
#include <doctest/doctest.h>
#include <future>
#include <set>
#include <sys/resource.h>
#include <thread>
#include <utility>

#include "runtime/system/actor_system.hpp"
#include "runtime/system/event_loop.hpp"
#include "runtime/system/socket_host.hpp"

namespace cafmq::test::socket_host_test {

TEST_CASE("socket_host: each core gets an I/O thread, but a small machine has one") {
  CHECK(io_threads_for(0, 1) == 1);
  CHECK(io_threads_for(0, 2) == 1);
  CHECK(io_threads_for(0, 3) == 3);
  CHECK(io_threads_for(0, 256) == io_threads_max);
  CHECK(io_threads_for(8, 2) == 8);
  CHECK(io_threads_for(1, 32) == 1);
}

TEST_CASE("socket_host: one I/O thread is the main loop") {
  auto system = make_actor_system({.scheduler_threads = 1, .io_threads = 1});
  CHECK(client_loops(*system).empty());
  CHECK(link_loops(*system).empty());
  CHECK(acquire_link_loop(*system).get() == &system->middleman().backend());
  CHECK(home_at_sockets(*system) == &system->middleman().backend());
}

TEST_CASE("socket_host: a link gets the loop with the fewest links, and never the last") {
  auto system = make_actor_system({.scheduler_threads = 1, .io_threads = 4});
  const auto loops = link_loops(*system);
  REQUIRE(loops.size() == 4);
  std::vector<std::shared_ptr<caf::io::network::multiplexer>> links;
  for (std::size_t i = 0; i < 6; ++i) {
    links.push_back(acquire_link_loop(*system));
    CHECK(links.back().get() == loops[i % 3]);
  }
  links[1].reset();
  CHECK(acquire_link_loop(*system).get() == loops[1]);
}

TEST_CASE("socket_host: each loop has its own thread, and is the home of what starts there") {
  auto system = make_actor_system({.scheduler_threads = 1, .io_threads = 3});
  auto loops = client_loops(*system);
  CHECK(loops.size() == 3);
  REQUIRE(link_loops(*system).size() == 3);
  loops.push_back(link_loops(*system).front());
  loops.push_back(&system->middleman().backend());
  std::set<std::thread::id> threads;
  for (auto* loop : loops) {
    std::packaged_task<caf::execution_unit*()> task{[&] {
      threads.insert(std::this_thread::get_id());
      return home_at_sockets(*system);
    }};
    auto home = task.get_future();
    loop->post(std::move(task));
    CHECK(home.get() == loop);
  }
  CHECK(threads.size() == 5);
}

TEST_CASE("socket_host: a loop lowers its priority once, and that of no other thread") {
  auto system = make_actor_system({.scheduler_threads = 1, .io_threads = 2});
  const auto nice_of = [](caf::io::network::multiplexer* loop) {
    const auto value = std::make_shared<std::promise<int>>();
    auto result = value->get_future();
    // A socket would begin a new turn. So do more steps than one turn runs.
    const auto step = [=](const auto& again, int left) -> void {
      if (left == 0) return value->set_value(::getpriority(PRIO_PROCESS, 0));
      loop->post([=] { again(again, left - 1); });
    };
    step(step, 100);
    return result.get();
  };
  const int usual = ::getpriority(PRIO_PROCESS, 0);
  auto* lowered = client_loops(*system).front();
  CHECK(nice_of(lowered) == usual);
  dynamic_cast<event_loop&>(*lowered).lower_priority();
  CHECK(nice_of(lowered) == std::min(usual + 8, 19));
  CHECK(nice_of(link_loops(*system).front()) == usual);
  CHECK(nice_of(&system->middleman().backend()) == usual);
}

TEST_CASE("socket_host: a system that an application has made has its sockets' own loop") {
  caf::actor_system_config config;
  config.load<caf::io::middleman>();
  caf::actor_system system{config};
  CHECK(home_at_sockets(system) == &system.middleman().backend());
  CHECK(disk_home_of(system.middleman().backend()) == &system.middleman().backend());
  CHECK(client_loops(system).empty());
}

} // namespace cafmq::test::socket_host_test
