#pragma once

#include <chrono>
#include <cstdint>

namespace cafmq {

/// The part of `broker_config` for transactions.
struct transaction_config {
  /// When a producer is first asked how a transaction has ended, how often, and how many times.
  std::chrono::milliseconds transaction_timeout{6'000};
  std::chrono::milliseconds transaction_check_interval{30'000};
  std::int32_t transaction_check_max = 15;
  bool reject_transaction_message = false;
};

} // namespace cafmq
