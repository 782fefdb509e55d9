#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace cafmq {

/// When an address may be dialed again. The pause doubles with each failure, up to the time that
/// the dial took: a closed port costs its machine little, but a slow peer needs the rest.
class dial_backoff {
public:
  using time_point = std::chrono::steady_clock::time_point;
  using milliseconds = std::chrono::milliseconds;

  static constexpr milliseconds ceiling_min{100};
  /// Links must resume within 2 s of a partition's end.
  static constexpr milliseconds ceiling_max{1'000};

  /// `random` takes up to half off the pause, so that nodes that fail together dial apart.
  void record_failure(time_point started, time_point now, std::uint64_t random) {
    const auto took = std::chrono::ceil<milliseconds>(now - started);
    const auto pause = std::clamp(took, ceiling_min, ceiling_max) / divisor_;
    divisor_ = std::max(divisor_ / 2, 1);
    const auto jitter = random % static_cast<std::uint64_t>(pause.count() / 2 + 1);
    next_ = now + pause - milliseconds{static_cast<milliseconds::rep>(jitter)};
  }

  milliseconds pause_left(time_point now) const {
    return std::chrono::ceil<milliseconds>(std::max(next_, now) - now);
  }

private:
  int divisor_ = 4;
  time_point next_;
};

} // namespace cafmq
