#include <algorithm>
#include <cmath>
#include <doctest/doctest.h>
#include <utility>

#include "actors/broker/store/cold_reader_actor.hpp"
#include "messages/delay.hpp"
#include "support/log_stage.hpp"

namespace commit_log_scan_actor_test {

using namespace cafmq;
using namespace cafmq::test;
using namespace std::chrono_literals;

TEST_CASE("commit_log: the scan pauses while a new master loads its timers") {
  log_stage s{flush_disk_type::async_flush};
  const auto timers = batch_of(std::string{timer_topic}, 0, numbered(0, 10));
  for (int i = 0; i < 200; ++i) // they get 10 ms
    REQUIRE(s.send(timers));
  s.system.kill(s.log, caf::exit_reason::user_shutdown);
  s.config.scan_bytes_per_second = 80'000;
  auto opened = message_store::open(s.directory, s.config, {}, "1", 1000);
  REQUIRE(opened);
  const auto reader =
    spawn_cold_reader(s.system.system(), placement::shared_thread, (*opened)->view());
  s.log = spawn_commit_log(s.system.system(), placement::shared_thread, s.config,
                           {.store = std::move(*opened),
                            .counters = s.counters,
                            .clock = [] { return wall_time_ms{1000}; },
                            .local_hour = [](wall_time_ms) { return 12; },
                            .cold_reader = reader});
  const auto scanned = [&] {
    return s.system.ask<store_status>(s.log, get_store_status{})->integrity.scanned_bytes;
  };
  auto due = s.system.now();
  // How much later than its rate demands the next step comes.
  const auto next_pause = [&] {
    const auto before = scanned();
    while (scanned() == before && s.system.now() < due + 1s)
      s.system.advance(1ms);
    const std::chrono::microseconds share{std::max<std::int64_t>(scanned() - before, 10'000)
                                          * 1'000'000 / s.config.scan_bytes_per_second};
    return (s.system.now() - std::exchange(due, s.system.now() + share)) / 1.0ms;
  };
  CHECK(std::abs(next_pause() - 10) < 2);
  CHECK(std::abs(next_pause()) < 2);
  REQUIRE(s.system.ask<log_extent>(s.log, lead_log{5'000}));
  CHECK(std::abs(next_pause() - 10) < 2);
  CHECK(std::abs(next_pause()) < 2);
  s.system.kill(s.log, caf::exit_reason::user_shutdown);
  s.system.kill(reader, caf::exit_reason::user_shutdown);
}

} // namespace commit_log_scan_actor_test
