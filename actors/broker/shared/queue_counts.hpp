#pragma once

#include <cstdint>
#include <map>
#include <mutex>

#include "messages/ids.hpp"

namespace cafmq {

/// How many read queues each topic has on a broker. The broker's actor writes, any thread reads.
class queue_counts {
public:
  /// 0: the topic is gone.
  void set(const topic_name& topic, std::int32_t count) {
    const std::lock_guard lock{mutex_};
    if (count > 0)
      counts_[topic] = count;
    else
      counts_.erase(topic);
  }
  std::int32_t of(const topic_name& topic) const {
    const std::lock_guard lock{mutex_};
    const auto found = counts_.find(topic);
    return found == counts_.end() ? 0 : found->second;
  }

private:
  mutable std::mutex mutex_;
  std::map<topic_name, std::int32_t> counts_;
};

} // namespace cafmq
