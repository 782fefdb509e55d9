#pragma once

#include <chrono>
#include <cstdint>

namespace cafmq {

/// How long a new burst of the log waits for more sends. Each burst costs a write, a sync and a
/// round of replication and of pulls, however small it is.
///
/// Waiting slows down senders who wait for each response, and nothing in a request tells them from
/// others. So a busy log measures its rate without waiting, and then waits only while that rate
/// holds. After each failure it tries more rarely.
class burst_pacer {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// With the timer's delay, it stays below a millisecond.
  static constexpr std::chrono::microseconds wait{800};

  /// Call it for each new burst. True: it waits.
  bool open_burst(time_point now);
  /// For each request that joins a burst.
  void count(std::int32_t messages) {
    ++phase_.requests;
    phase_.messages += messages;
  }
  /// What the last `open_burst` has returned.
  bool is_waiting() const { return is_waiting_; }

private:
  /// A time with waiting, or one without.
  struct phase {
    time_point start{};
    std::int64_t bursts = 0;
    std::int64_t requests = 0;
    std::int64_t messages = 0;
  };

  bool is_waiting_useless(time_point now) const;
  void begin_phase(time_point now, bool is_waiting);

  bool is_waiting_ = false;
  phase phase_;
  phase reference_; // the last one without waiting; it has ended where `phase_` starts
  time_point last_burst_{};
  time_point next_trial_{};
  std::chrono::milliseconds pause_{0}; // between the last failure and `next_trial_`
};

} // namespace cafmq
