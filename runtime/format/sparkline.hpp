#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace cafmq {

/// Numbers as a small chart in one line, oldest to the left: `▁▂▅█▃`. The largest one is as high as
/// the line, and only zero is at its foot. Shows the last `width` numbers, and is as wide in any
/// case.
std::string sparkline(const std::vector<std::int64_t>& numbers, std::size_t width);

/// How fast a counter has grown, as somebody sees who reads it now and then.
class rate_history {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// What the counter says now. One that went back has started again from 0.
  void add(std::int64_t total, time_point now);

  /// Rates per second between the last readings, oldest first, at most `rates_max`.
  const std::vector<std::int64_t>& rates() const { return rates_; }
  /// The newest rate; 0 before the second reading.
  std::int64_t latest() const { return rates_.empty() ? 0 : rates_.back(); }

  static constexpr std::size_t rates_max = 60;

private:
  std::int64_t total_ = 0;
  time_point read_at_{};
  bool was_read_ = false;
  std::vector<std::int64_t> rates_;
};

} // namespace cafmq
