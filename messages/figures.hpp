#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <vector>

#include "messages/ids.hpp"
#include "messages/message.hpp"
#include "messages/message_type.hpp"
#include "messages/wire.hpp"

namespace cafmq {

// What operators watch. All of it counts from the start of the broker.

/// How long something took each time.
struct duration_counts {
  /// In microseconds. What took no longer than `limits_us[i]`, and longer than the one before,
  /// counts at i; the rest counts behind them.
  static constexpr std::array<std::int64_t, 16> limits_us = {
    20,     50,     100,    250,     500,     1'000,     2'500,     5'000,
    10'000, 25'000, 50'000, 100'000, 250'000, 1'000'000, 5'000'000, 30'000'000};

  std::vector<std::int64_t> counts{}; ///< one more than there are limits; empty: nothing counted
  std::int64_t total_us = 0;
};
CAFMQ_WIRE(duration_counts)

struct broker_work {
  std::int64_t bytes_in = 0;  ///< of messages that were stored
  std::int64_t bytes_out = 0; ///< of messages that were given to consumers
  duration_counts sends{};    ///< from taking a batch until it was acknowledged
};
CAFMQ_WIRE(broker_work)

/// What a node's process has of its machine.
struct machine_status {
  wall_time_ms clock = 0; ///< the machine's time when it answered
  std::int64_t open_files = 0;
  std::int64_t open_files_max = 0;
  std::int64_t memory_bytes = 0;     ///< resident
  wall_time_ms certificate_ends = 0; ///< 0: the node has no certificate of its own
};
CAFMQ_WIRE(machine_status)

/// The size classes of stored messages, in bytes (RocketMQ: BrokerMetricsManager.java).
inline constexpr std::array<std::int64_t, 6> message_size_limits = {1 << 10, 4 << 10, 512 << 10,
                                                                    1 << 20, 2 << 20, 4 << 20};
/// Messages of each class, and then the larger ones.
using size_counts = std::array<std::int64_t, message_size_limits.size() + 1>;

struct topic_traffic {
  topic_name topic;
  group_name group{}; ///< who was given them; empty: they were stored
  std::int64_t messages = 0;
  std::int64_t bytes = 0;

  // Of stored messages.
  message_type type = message_type::any;
  size_counts sizes{};
};
CAFMQ_WIRE(topic_traffic)

} // namespace cafmq
