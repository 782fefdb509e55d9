#pragma once

#include <functional>

#include "messages/message_carrier.hpp"
#include "messages/transactions.hpp"

namespace cafmq {

/// Decisions from a session in the broker's process.
struct local_decisions : end_transactions {
  /// Whether the sender may decide for a topic; null: for all. Other transactions stay open, and
  /// are reported as `gone`.
  std::function<bool(const topic_name&)> is_permitted{};
};

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::local_decisions)
