#include <algorithm>
#include <doctest/doctest.h>
#include <memory>
#include <string>

#include "support/virtual_cluster.hpp"

using namespace std::chrono_literals;

namespace cafmq::group_progress_test {
namespace {

using test::listener_script;
using test::virtual_cluster;

const std::vector<subscription> all_orders{{{"orders"}, "*", 0}};

consumer_config billing(bool orderly = false) {
  consumer_config config;
  config.consumer_group = "billing";
  config.from = consume_from::first_offset;
  config.orderly = orderly;
  return config;
}

void send_numbered(virtual_cluster& s, const std::string& what) {
  for (int i = 0; i < 20; ++i)
    s.send("orders", i % 4, what + std::to_string(i));
}

std::ptrdiff_t heard(const virtual_cluster& s, const std::string& what) {
  const auto bodies = s.bodies();
  return std::count_if(bodies.begin(), bodies.end(),
                       [&](const auto& body) { return body.starts_with(what); });
}

TEST_CASE("C1 simulation: after a power cut the group gets all that is sent, whenever it was") {
  for (auto flush : {flush_disk_type::sync_flush, flush_disk_type::async_flush})
    for (auto since_flush : {0s, 3s, 6s, 9s}) // the log syncs a few pages every 10 s
      for (auto cut_after : {1s, 4s, 6s, 12s}) {
        CAPTURE(static_cast<int>(flush));
        CAPTURE(since_flush.count());
        CAPTURE(cut_after.count());
        virtual_cluster s;
        s.defaults.store.flush_disk = flush;
        s.start_broker();
        s.create_topic("orders");
        s.system.advance(2s);
        s.consume("m1", billing(), all_orders);
        s.system.advance(18'200ms + since_flush);
        send_numbered(s, "old");
        s.system.advance(cut_after);
        REQUIRE(heard(s, "old") == 20);
        s.power_cut("broker-a");
        s.kill_process("m1");
        s.start_broker();
        send_numbered(s, "new");
        s.consume("m2", billing(), all_orders);
        s.system.advance(60s);
        CHECK(heard(s, "new") == 20);
      }
}

TEST_CASE("O3 simulation: however long a listener works, nobody joins it in its queue") {
  for (auto takes : {15s, 55s, 65s, 180s})
    for (auto idle : {0s, 17s}) { // locks are renewed every 20 s
      CAPTURE(takes.count());
      CAPTURE(idle.count());
      virtual_cluster s;
      s.start_broker();
      s.create_topic("orders");
      s.system.advance(1s);
      auto slow = std::make_shared<listener_script>();
      slow->takes = takes;
      auto second = std::make_shared<listener_script>();
      second->takes = 1s;
      s.consume("m1", billing(true), all_orders, slow);
      s.system.advance(1s + idle);
      s.send_many("orders", 8);
      s.system.advance(1s);
      s.consume("m2", billing(true), all_orders, second);
      s.system.advance(500s);
      CHECK_FALSE(second->work.empty()); // it gets its share in the end
      for (const auto& a : slow->work)
        for (const auto& b : second->work)
          CHECK_FALSE((a.queue == b.queue && a.begin < b.end && b.begin < a.end));
    }
}

TEST_CASE("O4 simulation: a queue goes on although its owner's release was lost") {
  virtual_cluster s;
  s.start_broker();
  s.create_topic("orders");
  s.system.advance(1s);
  s.consume("m1", billing(true), all_orders);
  s.system.advance(1s);
  s.silence("m1");
  s.consume("m2", billing(true), all_orders); // m1 hears that it is to give two queues back
  s.system.advance(1s);
  s.silence("m1", false);
  s.send_many("orders", 8);
  SUBCASE("to the other member") {}
  SUBCASE("back to its owner") { s.kill_process("m2"); }
  s.system.advance(30s);
  CHECK(s.bodies().size() == 8);
}

TEST_CASE("C1 simulation: a client that returns under its name consumes within half a minute") {
  virtual_cluster s;
  s.start_broker();
  s.create_topic("orders");
  s.system.advance(1s);
  s.consume("worker", billing(), all_orders);
  s.system.advance(1s);
  s.silence("worker"); // its host lost its network, say
  s.consume("worker/2", billing(), all_orders);
  s.send_many("orders", 8);
  s.system.advance(25s);
  CHECK(s.bodies("worker/2").size() == 8);
}

} // namespace
} // namespace cafmq::group_progress_test
