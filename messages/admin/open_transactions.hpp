#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "messages/ids.hpp"
#include "messages/message.hpp"
#include "messages/wire.hpp"

namespace cafmq {

/// Answer: `open_transactions`, the oldest first.
struct list_transactions {
  std::int32_t count_max = 1'000;
  queue_offset from{}; ///< leaves out those with a lower `open_transaction::half`
};
CAFMQ_WIRE(list_transactions)

struct open_transaction {
  std::string unique_key;
  group_name producer_group;
  local_queue queue; ///< where the message goes
  queue_offset half;
  log_position position; ///< of the half message
  wall_time_ms since = 0;
  std::int32_t checks = 0;     ///< how often a producer was asked
  wall_time_ms next_check = 0; ///< when the next one is
  std::string sender{};        ///< its client id; empty: unknown
  std::string application{};   ///< as in `join_producer_group`
};
CAFMQ_WIRE(open_transaction)

struct open_transactions {
  std::int64_t count = 0; ///< also those beyond `count_max`
  std::vector<open_transaction> transactions;
};
CAFMQ_WIRE(open_transactions)

} // namespace cafmq
