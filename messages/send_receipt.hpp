#pragma once

#include <caf/error.hpp>
#include <cstddef>
#include <span>
#include <string>
#include <vector>

#include "messages/ids.hpp"
#include "messages/send_result.hpp"
#include "messages/wire.hpp"

namespace cafmq {

enum class repeat_kind : std::uint8_t {
  none,
  retry,    ///< an earlier attempt of the same send has stored it
  same_key, ///< another send has stored its deduplication key
};

/// What has become of one message of a batch. A repeat has the place of its first copy.
struct stored_message {
  queue_id queue; ///< of its own topic, also while it waits in another one
  queue_offset offset;
  log_position position;
  wall_time_ms store_timestamp = 0;
  wall_time_ms due = 0; ///< of a timer
  repeat_kind repeat = repeat_kind::none;
  std::string first_id{}; ///< the unique key of the first copy; empty: its own counts
  // Of the broker that has it; empty and 0: the one that was asked.
  broker_name broker{};
  std::uint32_t store_address = 0;
  std::uint16_t store_port = 0;
  // An `errc` and an `error_reason`, if this message has failed.
  std::uint8_t problem = 0;
  std::uint8_t problem_reason = 0;
  std::string problem_text{};
  /// From the home of a key that was searched in vain: the brokers that may have stored it.
  std::vector<broker_name> referrals{};
};
CAFMQ_WIRE(stored_message)

/// The batch is stored. The records lie contiguously from `first_position`, so the sender, who
/// knows their sizes, knows the position and hence the offset message id of each.
struct send_receipt {
  send_status status = send_status::send_ok;
  queue_offset first_offset;
  log_position first_position;
  wall_time_ms store_timestamp = 0;
  queue_id queue{-1}; ///< where the broker has chosen it; below 0: as the batch says
  /// Of the second message and the following ones, where the broker has named them: over RocketMQ's
  /// protocol it adds properties, so the sender does not know the sizes.
  std::vector<log_position> later_positions{};
  std::int64_t commit_micros = 0; ///< how long it has waited for disks and replicas
  // Of the broker that has stored it, if the one that was asked has forwarded it; else 0.
  std::uint32_t store_address = 0;
  std::uint16_t store_port = 0;
  /// Empty, or one for each message, because some are repeats, are on other brokers or have failed.
  /// The fields above then describe only the first one.
  std::vector<stored_message> messages{};
};
CAFMQ_WIRE(send_receipt)

/// A receipt with the status of `base` that lists these messages. Pre: there is one.
send_receipt receipt_of(const send_receipt& base, std::vector<stored_message> messages);

stored_message failed_message(const caf::error& why);

/// The error of a send with these messages; none if all are stored. It is outcome_unknown if only
/// some are.
caf::error failure_among(std::span<const stored_message> messages);

} // namespace cafmq
