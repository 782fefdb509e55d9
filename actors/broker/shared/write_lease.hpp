#pragma once

#include <atomic>
#include <chrono>

#include "config/planted_bug.hpp"

namespace cafmq {

/// Until when a master may acknowledge on its own: for ever without controllers, else as long as
/// they have promised to make nobody else the master. The duty keeper writes, the commit log reads.
class write_lease {
public:
  using time_point = std::chrono::steady_clock::time_point;

  bool holds(time_point now) const {
    return now.time_since_epoch().count() < end_.load() || planted(bug::skip_reign_check);
  }
  void hold_until(time_point end) { end_ = end.time_since_epoch().count(); }
  /// Ends it now. Unlike before the first one, nothing may be stored any more.
  void revoke() { end_ = 1; }
  /// There was one, and it is over: another master may have taken over. False before the first.
  bool has_lapsed(time_point now) const { return end_.load() != 0 && !holds(now); }

private:
  std::atomic<time_point::rep> end_{time_point::max().time_since_epoch().count()};
};

} // namespace cafmq
