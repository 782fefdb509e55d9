#pragma once

#include <caf/allowed_unsafe_message_type.hpp>

namespace cafmq {

// What the cold reader and the log healer of one broker say to each other.

/// The sender can have damaged messages restored. From now on it is asked before consumers pass
/// over any.
struct offer_restoring {};

/// Answer: `damage_restored`, when all that can be done was tried.
struct restore_damage {};
struct damage_restored {};

/// To the cold reader, and on to the healer: a broker is about to lead. While the end of its log is
/// damaged nobody knows where the queues end. All members are asked once more, whoever was asked
/// just now. Answer: `damage_restored`.
struct restore_log_end {};

} // namespace cafmq

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(cafmq::offer_restoring)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(cafmq::restore_damage)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(cafmq::damage_restored)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(cafmq::restore_log_end)
