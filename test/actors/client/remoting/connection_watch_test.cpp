#include <doctest/doctest.h>

#include "actors/client/remoting/connection_watch.hpp"

namespace connection_watch_test {

using cafmq::remote::connection_watch;
using action = connection_watch::action;

std::int64_t milliseconds_until(action wanted, connection_watch& watch) {
  int ticks = 1;
  while (watch.tick() != wanted && ticks < 1'000)
    ++ticks;
  return (ticks * connection_watch::interval).count();
}

TEST_CASE("connection_watch: an idle server gets heartbeats, and a silent one is given up") {
  connection_watch watch;
  for (int round = 0; round < 10; ++round) {
    watch.received();
    CHECK(milliseconds_until(action::send_heartbeat, watch) == 1'000);
  }
  CHECK(milliseconds_until(action::close, watch) == 2'000);
}

TEST_CASE("connection_watch: a large request extends the wait, and many small ones do not") {
  connection_watch watch;
  watch.sent(std::size_t{1} << 20);
  CHECK(milliseconds_until(action::close, watch) == 7'000);
  watch.received();
  for (int i = 0; i < 10'000; ++i)
    watch.sent(1'000);
  CHECK(milliseconds_until(action::close, watch) == 3'000);
}

} // namespace connection_watch_test
