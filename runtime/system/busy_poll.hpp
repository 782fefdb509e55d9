#pragma once

#include <algorithm>
#include <chrono>

namespace cafmq {

/// Whether an event loop polls for a response instead of sleeping. Waking a core can take longer
/// than a round trip to a nearby replica. Where responses take longer than `limit`, it tries ever
/// more rarely, so a distant replica costs next to no CPU time.
class busy_poll {
public:
  static constexpr std::chrono::microseconds limit{200};
  static constexpr int skipped_max = 1'024;

  /// Before each wait for a response.
  bool is_due() {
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
  int skipped_ = 0; ///< waits that were skipped after the last poll in vain
  int to_skip_ = 0;
};

} // namespace cafmq
