#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "messages/admin/open_transactions.hpp"
#include "messages/operations.hpp"
#include "messages/wire.hpp"

namespace cafmq {

/// Response: `drain_status`, from the master.
struct get_drain_status {};
CAFMQ_WIRE(get_drain_status)

struct unread_count {
  topic_name topic;
  group_name group; ///< empty: no group consumes the topic
  std::int64_t messages = 0;
};
CAFMQ_WIRE(unread_count)

/// What a broker still owes. The counts are known in the phase `closed`.
struct drain_status {
  drain_phase phase = drain_phase::none;
  bool accepts_sends = true; ///< by its settings
  broker_name target{};
  std::int64_t grace_left_ms = 0;
  std::int64_t moved = 0;   ///< by this process
  std::int64_t delayed = 0; ///< timers, and messages on delay levels
  std::int64_t open_transactions = 0;
  std::int64_t parked_transactions = 0;
  std::vector<unread_count> unread{};
  bool is_settled = false; ///< nothing is left but `unread`
  std::string problem{};   ///< why it is blocked; it keeps trying
};
CAFMQ_WIRE(drain_status)

} // namespace cafmq
