#pragma once

#include "messages/copying.hpp"
#include "messages/handles/typed_handle.hpp"
#include "messages/message_carrier.hpp"

namespace cafmq {

// What the role coordinator of a broker with controllers asks the commit log and the log source.

/// Response: `log_health`.
struct get_log_health {};

struct log_health {
  log_extent log;
  bool refuses = false; ///< the disk is full or failing
  /// Delayed or transactional messages are stored in their queues, but hidden until replicated.
  bool hides_deliveries = false;
  bool withholds_grants = false; ///< a lock or a start position waits for replicas
  bool refuses_grants = false;   ///< one waits for this disk
};

/// Answered when `set` has every record that was acknowledged before it was required. Response:
/// `copy_complete`. Error: broker_not_exist, if a member stops following.
struct await_replica_set {
  replica_set set;
};

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::get_log_health)
CAFMQ_LOCAL_MESSAGE(cafmq::log_health)
CAFMQ_LOCAL_MESSAGE(cafmq::await_replica_set)
