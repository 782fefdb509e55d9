#include <doctest/doctest.h>

#include "support/consuming_stage.hpp"

namespace power_cut_test {

using namespace cafmq;
using namespace std::chrono_literals;
using namespace cafmq::test;

namespace {

/// What is in queue 0 after somebody sent five messages and the broker ended at once.
std::int64_t kept(flush_disk_type flush, void (virtual_cluster::*end)(const std::string&)) {
  virtual_cluster s;
  s.defaults.store.flush_disk = flush;
  s.start_broker();
  s.create_topic("orders");
  s.send_many("orders", 5, 1);
  (s.*end)("broker-a");
  s.start_broker();
  return s.send("orders", 0, "the next one");
}

} // namespace

TEST_CASE("power cut: a broker comes back with what it had synced, a killed one with everything") {
  CHECK(kept(flush_disk_type::sync_flush, &virtual_cluster::power_cut) == 5);
  CHECK(kept(flush_disk_type::async_flush, &virtual_cluster::power_cut) == 0);
  CHECK(kept(flush_disk_type::async_flush, &virtual_cluster::kill_broker) == 5);
}

TEST_CASE("a virtual listener takes its time, and dies in the middle of its work") {
  virtual_cluster s;
  s.start_broker();
  s.create_topic("orders");
  auto slow = std::make_shared<listener_script>();
  slow->takes = 10s;
  s.consume("m1", group("billing"), orders(), slow);
  s.send("orders", 0, "slow");
  s.system.advance(1s);
  REQUIRE(slow->work.size() == 1);
  CHECK(slow->work[0].offsets == std::vector<std::int64_t>{0});
  CHECK(s.log.empty());
  s.system.advance(10s);
  CHECK(s.log.size() == 1);
  CHECK(slow->work[0].end - slow->work[0].begin == 10s);
  s.send("orders", 0, "cut short");
  s.system.advance(1s);
  s.kill_process("m1");
  s.system.advance(60s);
  CHECK(s.log.size() == 1);
  REQUIRE(slow->work.size() == 2);
  CHECK(slow->work[1].end == caf::actor_clock::time_point::max());
}

} // namespace power_cut_test
