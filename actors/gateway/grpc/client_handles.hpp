#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

#include "messages/popping.hpp"

// Texts that SDKs only hand back. Each names its broker, so any proxy can act on it.

namespace cafmq::gateway::grpc {

/// A receipt handle.
struct delivery {
  broker_name broker;
  pop_receipt receipt;
  wall_time_ms visible_at = 0;

  bool operator==(const delivery&) const = default;
};

/// Unlike a remoting handle it holds the whole receipt, so it stays valid across a failover.
std::string encode_delivery(const delivery& what);
std::optional<delivery> decode_delivery(std::string_view text, const topic_name& topic);

/// A transaction id: where the half message waits.
struct half_place {
  broker_name broker;
  queue_offset offset;
  log_position origin{};

  bool operator==(const half_place&) const = default;
};

std::string encode_half(const half_place& place);
std::optional<half_place> decode_half(std::string_view text);

std::optional<broker_name> broker_in_recall_handle(std::string_view handle);

} // namespace cafmq::gateway::grpc
