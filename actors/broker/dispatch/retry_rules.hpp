#pragma once

#include <caf/expected.hpp>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "messages/codec/metadata_json.hpp"
#include "messages/delay.hpp"
#include "messages/local_reads.hpp"
#include "messages/local_send.hpp"

namespace cafmq {

// What becomes of messages that a group could not do (RocketMQ: AbstractSendMessageProcessor
// .consumerSendMsgBack).

/// Where the messages go next.
struct retry_plan {
  topic_name topic;             ///< of the group: what it gets again, or its dead letters
  std::int32_t queues = 1;      ///< that the topic has when it is made now
  std::int32_t delay_level = 0; ///< 0: at once, since nobody gets it
  wall_time_ms due = 0;         ///< instead of a level, by the group's retry policy
  /// Of the group in its dead-letter topic. After it, the same dead letter can be resent again.
  wall_time_ms dead_letters_reset_at = 0;
};
/// A retry policy delays a message from `now` on, for `longest` at most.
retry_plan plan_retry(const local_return& returned, const group_settings& settings,
                      wall_time_ms now = 0,
                      std::chrono::milliseconds longest = std::chrono::hours{72});

/// The messages as they are stored next, with what they were and how often they failed: those that
/// come again where delayed messages wait, in batches of up to `bytes_max`, or of one message.
/// Error: message_illegal.
caf::expected<std::vector<local_send>> retry_batches(const local_return& returned,
                                                     const retry_plan& plan,
                                                     const delay_levels& levels,
                                                     std::size_t bytes_max);

} // namespace cafmq
