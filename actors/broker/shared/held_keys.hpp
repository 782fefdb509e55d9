#pragma once

#include <algorithm>
#include <atomic>
#include <map>
#include <mutex>
#include <string>
#include <string_view>

#include "messages/ids.hpp"

namespace cafmq {

/// Until when a store holds deduplication keys of each topic. Its writer keeps it, and any thread
/// reads it.
class held_keys {
public:
  /// No record before this position holds a key.
  std::atomic<std::int64_t> first_position{INT64_MAX};

  /// 0: it holds none.
  wall_time_ms until(std::string_view topic) const {
    const std::lock_guard lock{mutex_};
    const auto found = until_.find(topic);
    return found == until_.end() ? 0 : found->second;
  }
  void extend(std::string_view topic, wall_time_ms time) {
    const std::lock_guard lock{mutex_};
    auto found = until_.find(topic);
    if (found == until_.end()) found = until_.emplace(topic, time).first;
    found->second = std::max(found->second, time);
  }
  void expire(wall_time_ms now) {
    const std::lock_guard lock{mutex_};
    std::erase_if(until_, [=](const auto& one) { return one.second <= now; });
  }

private:
  mutable std::mutex mutex_;
  std::map<std::string, wall_time_ms, std::less<>> until_;
};

} // namespace cafmq
