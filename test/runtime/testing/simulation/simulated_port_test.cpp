#include <doctest/doctest.h>
#include <stdexcept>

#include "messages/name_server.hpp"
#include "runtime/admin/cluster_questions.hpp"
#include "runtime/testing/simulation/simulated_port.hpp"

namespace cafmq::simulation::simulated_port_test {

using namespace std::chrono_literals;

/// A cluster whose only node responds to nothing.
struct silent_cluster : simulated_cluster {
  silent_cluster() {
    add_name_server("names");
    REQUIRE_FALSE(start("names"));
    freeze("names");
  }

  void await_timeout(admin_port& port, std::chrono::milliseconds limit) const {
    const auto batch = port.open_batch();
    batch->receive(
      batch->send(untyped(name_server("names")), make_message(get_cluster_info{}), limit));
  }
};

TEST_CASE("simulated_port: parallel waits overlap in virtual time, and pass their exception on") {
  silent_cluster cluster;
  simulated_port port{cluster};
  std::vector<std::size_t> ended;
  std::string caught;
  const auto task = port.start([&] {
    try {
      port.run_together(3, [&](std::size_t i) {
        cluster.await_timeout(port, std::chrono::seconds{3 - i});
        if (i == 1) throw std::runtime_error{"the second"};
        ended.push_back(i);
      });
    } catch (const std::runtime_error& problem) {
      caught = problem.what();
    }
  });
  cluster.system.advance(3s - 1ms);
  CHECK(ended == std::vector<std::size_t>{2});
  CHECK_FALSE(simulated_port::has_ended(*task));
  cluster.system.advance(1ms);
  CHECK(ended == std::vector<std::size_t>{2, 0});
  CHECK(caught == "the second");
  CHECK(simulated_port::has_ended(*task));
}

TEST_CASE("simulated_port: an interrupted task unwinds, and never goes on") {
  silent_cluster cluster;
  simulated_port port{cluster};
  const auto held = std::make_shared<int>();
  int rounds = 0;
  auto task = port.start([&] {
    port.run_together(2, [&](std::size_t) {
      for (const auto own = std::shared_ptr{held};; ++rounds)
        cluster.await_timeout(port, 1s);
    });
  });
  cluster.system.advance(2500ms);
  CHECK(held.use_count() == 3);
  task.reset();
  CHECK(held.use_count() == 1);
  cluster.system.advance(5s);
  CHECK(rounds == 4);
}

TEST_CASE("simulated_port: a request gets the node's response, or times out") {
  simulated_cluster cluster;
  cluster.add_name_server("names");
  REQUIRE_FALSE(cluster.start("names"));
  const auto port = std::make_shared<simulated_port>(cluster);
  const auto code_of_request = [&] {
    std::optional<errc> code;
    const auto task = port->start([&] {
      const auto known =
        cluster_questions{port}.ask<cluster_info>(cluster.name_server("names"), get_cluster_info{});
      code = known ? errc::none : code_of(known.error());
    });
    cluster.system.advance(1min);
    return code;
  };
  CHECK(code_of_request() == errc::none);
  cluster.freeze("names");
  CHECK(code_of_request() == errc::request_timeout);
}

} // namespace cafmq::simulation::simulated_port_test
