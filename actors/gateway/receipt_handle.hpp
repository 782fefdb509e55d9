#pragma once

#include <caf/expected.hpp>
#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include "messages/popping.hpp"

namespace cafmq::gateway {

// Clients of RocketMQ 5 can pop. They name a message that they have by a handle of eight words
// (RocketMQ: ExtraInfoUtil.java):
//
//   start of the answer, time, how long it is theirs, revive queue, kind of topic, broker, queue,
//   offset
//
// A revive queue is a thing of Apache's brokers. Ours say in its place which delivery it is, and of
// which life of the log.

/// The property in which a message may carry its handle.
inline constexpr std::string_view receipt_property = "POP_CK";

struct receipt_handle {
  wall_time_ms time = 0;
  std::chrono::milliseconds invisible{0};
  std::int32_t revive_queue = 0;
  std::string broker{};
  queue_id queue{};
  queue_offset offset{};

  bool operator==(const receipt_handle&) const = default;
};

/// The handle of a delivery that stays invisible from `now` on.
receipt_handle handle_of(const pop_receipt& receipt, std::chrono::milliseconds invisible,
                         std::string broker, wall_time_ms now);
pop_receipt receipt_of(topic_name topic, const receipt_handle& handle);

std::string encode_handle(const receipt_handle& handle);
/// The words from the fifth on may be missing. Error: system_error.
caf::expected<receipt_handle> decode_handle(std::string_view text);

} // namespace cafmq::gateway
