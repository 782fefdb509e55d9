#pragma once

#include <chrono>
#include <cstdint>
#include <deque>

#include "messages/admin.hpp"

namespace cafmq {

/// How much something that only grows has grown lately, over up to a day. It remembers some eighty
/// moments, the older ones further apart.
class rate_meter {
public:
  using time_point = std::chrono::steady_clock::time_point;

  void count(std::int64_t total, time_point now);
  /// Since `span` ago, or since the first count. The error is about an eighth of the span.
  std::int64_t in_last(std::chrono::seconds span, time_point now) const;
  message_counts counts(time_point now) const;

private:
  struct moment {
    time_point when;
    std::int64_t total = 0;
  };
  std::deque<moment> moments_; ///< the oldest first
  std::int64_t total_ = 0;
};

} // namespace cafmq
