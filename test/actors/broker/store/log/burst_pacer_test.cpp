#include <cmath>
#include <doctest/doctest.h>
#include <functional>
#include <queue>
#include <random>
#include <vector>

#include "actors/broker/store/log/burst_pacer.hpp"

using namespace cafmq;
using namespace std::chrono_literals;

namespace {

/// Sends arrive at a log, and are answered some time after their burst has closed.
struct paced_log {
  using time_point = burst_pacer::time_point;
  using duration = time_point::duration;

  struct totals {
    double sends = 0;
    double held = 0;
    double bursts = 0;
  };

  /// `next(arrival, response)` is when the same sender sends again.
  totals run(int senders, duration length, duration latency,
             const std::function<time_point(time_point, time_point)>& next) {
    std::priority_queue<time_point, std::vector<time_point>, std::greater<>> arrivals;
    for (int i = 0; i < senders; ++i)
      arrivals.push(now + i * latency / senders);
    totals result;
    for (const auto end = now + length; now < end; ++result.bursts) {
      now = arrivals.top();
      const bool waits = pacer.open_burst(now);
      const auto close = now + (waits ? burst_pacer::wait : 0us);
      while (!arrivals.empty() && arrivals.top() <= close) {
        const auto arrival = arrivals.top();
        arrivals.pop();
        pacer.count(1);
        ++result.sends;
        result.held += waits ? 1 : 0;
        arrivals.push(next(arrival, close + latency));
      }
    }
    return result;
  }

  totals run_independent(double per_second, duration length) {
    return run(1, length, 400us, [&](time_point arrival, time_point) {
      const auto gap = -std::log((random() + 1.0) / 4294967296.0) / per_second;
      return arrival + std::chrono::duration_cast<duration>(std::chrono::duration<double>{gap});
    });
  }

  totals run_synchronous(int senders, duration latency, duration length) {
    return run(senders, length, latency, [&](time_point, time_point response) {
      return response + 1ns * (random() % 9'000);
    });
  }

  burst_pacer pacer;
  time_point now{1h};
  std::mt19937 random{7};
};

} // namespace

TEST_CASE("burst_pacer: independent senders of a busy log share their bursts") {
  for (const double rate : {1'500, 3'000, 20'000}) {
    CAPTURE(rate);
    const auto done = paced_log{}.run_independent(rate, 60s);
    CHECK(done.held / done.sends > 0.85);
    const auto held_bursts = done.bursts - (done.sends - done.held);
    CHECK(done.held / held_bursts > 1 + 0.75 * rate / 1'000);
  }
}

TEST_CASE("burst_pacer: senders who wait for each response keep their rate") {
  for (const int senders : {1, 2, 8, 64})
    for (const auto latency : {100us, 500us, 900us, 2'000us}) {
      CAPTURE(senders);
      CAPTURE(latency.count());
      const auto done = paced_log{}.run_synchronous(senders, latency, 20s);
      CHECK(done.sends > 0.95 * senders * (20s / (latency + 5us)));
    }
}

TEST_CASE("burst_pacer: a lone sender does not wait, whatever its rate") {
  for (const auto period : {200us, 500us, 950us, 5'000us}) {
    CAPTURE(period.count());
    const auto done = paced_log{}.run(1, 60s, 100us, [&](auto arrival, auto response) {
      return std::max(arrival + period, response);
    });
    CHECK(done.held / done.sends < 0.005);
  }
}

TEST_CASE("burst_pacer: it follows a change of the senders") {
  paced_log log;
  REQUIRE(log.run_independent(3'000, 1s).held > 0);
  REQUIRE(log.pacer.is_waiting());
  SUBCASE("the first send after a pause does not wait") {
    CHECK_FALSE(log.pacer.open_burst(log.now + 30ms));
  }
  SUBCASE("to synchronous ones with a higher rate, and back") {
    log.run_synchronous(8, 400us, 3s);
    const auto synchronous = log.run_synchronous(8, 400us, 30s);
    CHECK(synchronous.held / synchronous.sends < 0.01);
    log.run_independent(3'000, 11s);
    const auto independent = log.run_independent(3'000, 10s);
    CHECK(independent.held / independent.sends > 0.8);
  }
}
