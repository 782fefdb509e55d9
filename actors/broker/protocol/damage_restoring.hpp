#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "messages/message_carrier.hpp"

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
struct restore_log_end {
  /// Addresses by id, of members that its store may not know. They are asked for later damage, too.
  std::map<std::int64_t, std::string> members;
};

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::offer_restoring)
CAFMQ_LOCAL_MESSAGE(cafmq::restore_damage)
CAFMQ_LOCAL_MESSAGE(cafmq::damage_restored)
CAFMQ_LOCAL_MESSAGE(cafmq::restore_log_end)
