#include <cstdint>
#include <doctest/doctest.h>
#include <memory>
#include <set>
#include <vector>

#include "support/consuming_stage.hpp"
#include "support/store_stage.hpp"

namespace one_history_test {

using namespace cafmq;
using namespace std::chrono_literals;
using namespace cafmq::test;

namespace {

/// Makes heap addresses differ from run to run.
class uneven_heap {
public:
  explicit uneven_heap(std::size_t blocks) {
    for (std::size_t i = 0; i < blocks; ++i)
      blocks_.push_back(std::make_unique<char[]>(16 + i % 700));
    for (std::size_t i = 0; i < blocks; i += 2)
      blocks_[i].reset();
  }

private:
  std::vector<std::unique_ptr<char[]>> blocks_;
};

/// Producers that send at one time, so that one burst reaches several queues.
void burst(consuming_stage& s, int& sent) {
  for (int i = 0; i < 16; ++i) {
    auto batch = batch_of("orders", sent % 4, {std::to_string(sent)});
    caf::anon_send(s.broker(), send_oneway{batch});
    ++sent;
  }
  s.pass(100ms);
}

/// Bursts, members that come, leave and die, brokers that restart in three ways.
std::uint64_t history(std::uint64_t seed) {
  consuming_stage s{seed};
  s.consume("m1", group("billing"), orders());
  auto second = s.consume("m2", group("billing"), orders());
  s.consume("o1", in_order("shipping"), orders());
  s.pass(1s);
  int sent = 0;
  for (int round = 0; round < 30; ++round) {
    burst(s, sent);
    if (round == 4) s.consume("m3", group("billing"), orders());
    if (round == 5) s.consume("o2", in_order("shipping"), orders());
    if (round == 8) s.close(second);
    if (round == 12) s.kill_process("m1");
    if (round == 16) s.stop_broker();
    if (round == 20) s.kill_broker("broker-a");
    if (round == 24) s.power_cut();
    if (!s.broker()) {
      s.start_broker();
      s.pass(5s);
    }
  }
  s.pass(60s);
  CHECK(s.bodies("m3").size() > 100);
  CHECK(s.bodies("o1").size() > 100);
  return s.system.trace();
}

} // namespace

TEST_CASE("one seed, one history: also after other seeds in the same process") {
  std::set<std::uint64_t> different;
  for (std::uint64_t seed : {7, 8, 9}) {
    CAPTURE(seed);
    std::set<std::uint64_t> traces;
    for (std::size_t again = 0; again < 5; ++again) {
      const uneven_heap ballast{again * 1'000};
      traces.insert(history(seed));
    }
    CHECK(traces.size() == 1);
    different.insert(traces.begin(), traces.end());
  }
  CHECK(different.size() >= 3);
}

} // namespace one_history_test
