#pragma once

#include "messages/ids.hpp"

namespace cafmq {

/// Store times lead the clock by no more than this: a smaller step back of the clock is waited out.
inline constexpr wall_time_ms store_time_lead_max = 60'000;

/// Gives messages their store times. These do not go back along the log, so that a time can be
/// searched for, unless the clock went back by more than `store_time_lead_max`: then it had been
/// wrong before, and the times follow it.
class store_clock {
public:
  /// `newest`: the store time of the last message.
  void start(wall_time_ms newest) { newest_ = newest; }
  wall_time_ms newest() const { return newest_; }
  /// Whether the next store time is smaller than the last one.
  bool goes_back(wall_time_ms now) const { return newest_ - now > store_time_lead_max; }
  /// The store time of a message that is stored now.
  wall_time_ms next(wall_time_ms now) {
    if (now > newest_ || goes_back(now)) newest_ = now;
    return newest_;
  }

private:
  wall_time_ms newest_ = 0;
};

} // namespace cafmq
