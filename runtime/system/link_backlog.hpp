#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>

namespace cafmq {

/// What the native links of a node have serialized and not yet sent. Thread-safe.
///
/// A link that makes progress holds back the broker's reads. A stalled one must not, or a frozen
/// peer would stop all consumers. So the responses to its open requests pile up, until it is
/// closed.
class link_backlog {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// Links with less need not report.
  static constexpr std::size_t counted_bytes_min = std::size_t{64} * 1024;
  static constexpr std::chrono::seconds stall_time{1};

  /// For all stalled links together. Without it, none is closed.
  void set_limit(std::size_t bytes) { stalled_bytes_max_ = bytes; }

  /// False: close this link. It is stalled, and among the largest of those.
  bool update(const void* link, std::size_t bytes, bool has_sent, time_point now) {
    const std::lock_guard lock{mutex_};
    if (bytes < counted_bytes_min) {
      links_.erase(link);
      is_empty_ = links_.empty();
      return true;
    }
    is_empty_ = false;
    auto& own = links_.try_emplace(link, entry{0, now + stall_time}).first->second;
    own.bytes = bytes;
    if (has_sent) own.stalls_at = now + stall_time;
    if (now < own.stalls_at) return true;
    std::size_t sum = 0, count = 0;
    for (const auto& [other, one] : links_) {
      if (now < one.stalls_at) continue;
      sum += one.bytes;
      ++count;
    }
    return sum <= stalled_bytes_max_ || bytes * count < sum;
  }

  /// Of the links that are not stalled.
  std::size_t moving_bytes(time_point now) const {
    if (is_empty_) return 0;
    const std::lock_guard lock{mutex_};
    std::size_t sum = 0;
    for (const auto& [link, one] : links_)
      if (now < one.stalls_at) sum += one.bytes;
    return sum;
  }

private:
  struct entry {
    std::size_t bytes = 0;
    time_point stalls_at;
  };

  std::atomic<std::size_t> stalled_bytes_max_ = SIZE_MAX;
  std::atomic<bool> is_empty_ = true;
  mutable std::mutex mutex_;
  std::map<const void*, entry> links_;
};

} // namespace cafmq
