#pragma once

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>
#include <vector>

#include "messages/ids.hpp"

namespace cafmq {

/// The wall clock moved from one time to a later one while no time passed.
struct clock_jump {
  wall_time_ms from = 0;
  wall_time_ms to = 0;

  bool operator==(const clock_jump&) const = default;
};

/// Gives ages that do not count forward jumps of the wall clock, so that a jump expires nothing.
class clock_jumps {
public:
  /// Smaller steps are corrections by NTP, and count as time.
  static constexpr wall_time_ms step_min = 60'000;
  static constexpr std::size_t count_max = 64;

  explicit clock_jumps(std::vector<clock_jump> known = {}) : jumps_(std::move(known)) {}

  /// Both clocks at one moment. Returns the jump since the last call.
  std::optional<clock_jump> observe(wall_time_ms wall,
                                    std::chrono::steady_clock::time_point steady) {
    const auto elapsed =
      std::chrono::duration_cast<std::chrono::milliseconds>(steady.time_since_epoch()).count();
    const auto former_lead = std::exchange(lead_, wall - elapsed);
    for (auto& one : jumps_) // the clock was set back again
      one.to = std::min(one.to, wall);
    std::erase_if(jumps_, [](const clock_jump& one) { return one.to - one.from < step_min; });
    if (!former_lead || *lead_ - *former_lead < step_min) return std::nullopt;
    if (jumps_.size() == count_max) { // the oldest two become one, which only delays expiry
      jumps_[1].from -= jumps_[0].to - jumps_[0].from;
      jumps_.erase(jumps_.begin());
    }
    return jumps_.emplace_back(clock_jump{*former_lead + elapsed, wall});
  }

  /// How much time has passed since the clock showed `then`.
  wall_time_ms age(wall_time_ms then, wall_time_ms now) const {
    auto result = now - then;
    for (const auto& one : jumps_)
      if (then < one.to) result -= one.to - one.from;
    return restored_at_ > 0 ? std::min(result, std::max<wall_time_ms>(now - restored_at_, 0))
                            : result;
  }

  /// Ages count from the restore of a backup that was made at `from`.
  void set_restore(wall_time_ms at, wall_time_ms from) {
    restored_at_ = at;
    restored_from_ = from;
  }

  /// A restore does not bring back what had expired before its backup.
  bool has_expired(wall_time_ms then, wall_time_ms now, wall_time_ms retention) const {
    const auto backup = std::min(restored_from_, now);
    return age(then, now) >= retention
           || (then < backup && as_of(backup).age(then, backup) >= retention);
  }

  /// Without what has happened since `time`.
  clock_jumps as_of(wall_time_ms time) const {
    auto result = *this;
    std::erase_if(result.jumps_, [=](const clock_jump& one) { return one.from >= time; });
    if (restored_at_ >= time) result.set_restore(0, 0);
    return result;
  }

  const std::vector<clock_jump>& all() const { return jumps_; }

private:
  std::vector<clock_jump> jumps_;
  wall_time_ms restored_at_ = 0;
  wall_time_ms restored_from_ = 0;
  std::optional<wall_time_ms> lead_; ///< of the wall clock over the monotonic one
};

} // namespace cafmq
