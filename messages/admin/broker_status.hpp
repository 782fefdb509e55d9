#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "messages/admin.hpp"
#include "messages/figures.hpp"
#include "messages/replication_status.hpp"
#include "messages/wire.hpp"

namespace cafmq {

/// Answer: `broker_status`.
struct get_broker_status {
  /// False: the store is shown as the log has reported it last.
  bool asks_log = true;
};
CAFMQ_WIRE(get_broker_status)

struct broker_status {
  cluster_name cluster;
  broker_name broker;
  std::int64_t broker_id = 0;
  std::string version;
  wall_time_ms started_at = 0;
  std::int64_t epoch = 0; ///< which reign of a master this is
  store_status store;
  message_counts messages_in{};
  message_counts messages_out{};
  std::int32_t topics = 0;
  std::int32_t queues = 0; ///< queue actors alive
  std::int32_t groups = 0;
  replication_status replication{};
  std::vector<std::string> controllers{}; ///< that decide who is the master; empty: nobody does
  std::int64_t delayed = 0;               ///< unfinished records of timers and delay levels
  std::int64_t transactions = 0;          ///< half messages that wait for a decision
  broker_work work{};
  machine_status machine{};
  // Of `delayed`, the messages that will be delivered: not recalled, and not for a deleted topic.
  std::int64_t scheduled = 0;         ///< by producers
  std::int64_t scheduled_retries = 0; ///< after a failure or a resend
};
CAFMQ_WIRE(broker_status)

} // namespace cafmq
