#pragma once

#include <chrono>
#include <cstdint>
#include <vector>

#include "messages/admin.hpp"

namespace cafmq {

/// How much something that only grows has grown lately, over up to a day. It remembers at most some
/// seventy periods, the older ones longer.
class rate_meter {
public:
  using time_point = std::chrono::steady_clock::time_point;

  void add(std::int64_t amount, time_point now);
  /// For a counter that is read regularly. The first total is not growth.
  void count(std::int64_t total, time_point now);
  /// Since `span` ago. A period that began before then counts in proportion.
  std::int64_t in_last(std::chrono::seconds span, time_point now) const;
  message_counts counts(time_point now) const;
  std::int64_t total() const { return total_; }

private:
  struct period {
    time_point first;
    time_point last;
    std::int64_t amount = 0;
  };
  void merge_old_periods(time_point now);

  std::vector<period> periods_; ///< the oldest first
  std::int64_t total_ = 0;
  bool has_counted_ = false;
};

} // namespace cafmq
