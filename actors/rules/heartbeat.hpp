#pragma once

#include <algorithm>
#include <chrono>

#include "config/consumer_group_config.hpp"

namespace cafmq {

/// How often a broker wants to hear of the members of its groups: four times in the silence that it
/// forgives a member, and twice in the one after which it takes a locked queue. With RocketMQ's
/// limits that is every 30 s.
inline std::chrono::milliseconds heartbeat_of(const consumer_group_config& config) {
  const auto wanted =
    std::min(config.channel_expired_timeout / 4, config.rebalance_lock_max_live_time / 2);
  return std::max(wanted, std::chrono::milliseconds{1}); // 0 would leave it to the client
}

} // namespace cafmq
