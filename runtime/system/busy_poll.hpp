#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>

namespace cafmq {

/// Whether an event loop polls for a response instead of sleeping. Waking a core can take longer
/// than a round trip to a nearby replica. Where responses take longer than `limit`, it tries ever
/// more rarely, so a distant replica costs next to no CPU time.
class busy_poll {
public:
  static constexpr int skipped_max = 1'024;

  /// It never polls with a `limit` of 0, or under a CPU quota of less than two cores: polling would
  /// use up the quota, and the process would be throttled for the rest of its period.
  explicit busy_poll(std::chrono::microseconds limit = {},
                     std::optional<std::int64_t> quota_millicores = {})
      : limit_(quota_millicores && *quota_millicores < 2'000 ? std::chrono::microseconds{0}
                                                             : limit) {}

  std::chrono::microseconds limit() const { return limit_; }

  /// Before each wait for a response.
  bool is_due() {
    if (limit_.count() == 0) return false;
    if (to_skip_ == 0) return true;
    --to_skip_;
    return false;
  }

  /// After each poll.
  void record(bool has_arrived) {
    skipped_ = has_arrived ? skipped_ / 2 : std::min(2 * skipped_ + 1, skipped_max);
    to_skip_ = has_arrived ? 0 : skipped_;
  }

private:
  std::chrono::microseconds limit_;
  int skipped_ = 0; ///< waits that were skipped after the last poll in vain
  int to_skip_ = 0;
};

} // namespace cafmq
