#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace cafmq {

/// How many messages a listener takes at a time when it cannot give any back. Each hop between
/// threads costs a few microseconds, so quick listeners take many; slow ones a single call's.
class batch_sizing {
public:
  /// Time in the listener that makes the cost of a hop disappear.
  static constexpr std::chrono::nanoseconds worth_a_hop = std::chrono::microseconds{500};

  /// A listener call takes `batch_max` messages.
  explicit batch_sizing(std::int32_t batch_max = 1) : batch_max_(std::max(batch_max, 1)) {}

  /// A listener took this long for `messages` messages.
  void observe(std::int32_t messages, std::chrono::nanoseconds elapsed) {
    if (messages <= 0 || elapsed.count() <= 0) return;
    auto each = std::max<std::int64_t>(elapsed.count() / messages, 1);
    // A slow call counts at once, quick ones gradually: too few messages cost little, too many hold
    // each other up.
    per_message_ = each > per_message_ ? each : (per_message_ * 7 + each) / 8;
  }

  /// Whole calls; one before anything is measured.
  std::int32_t messages() const {
    auto wanted = per_message_ > 0 ? worth_a_hop.count() / per_message_ : 1;
    auto calls = (std::max<std::int64_t>(wanted, 1) + batch_max_ - 1) / batch_max_;
    return static_cast<std::int32_t>(std::min(calls * batch_max_, messages_max));
  }

  /// The listener works long on a message, so another thread should take the next one.
  bool is_slow() const { return per_message_ * 10 > worth_a_hop.count(); }

private:
  static constexpr std::int64_t messages_max = 1 << 20;

  std::int32_t batch_max_;
  std::int64_t per_message_ = 0; ///< nanoseconds; 0: nothing measured yet
};

} // namespace cafmq
