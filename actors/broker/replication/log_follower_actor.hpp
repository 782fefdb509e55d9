#pragma once

#include <string>

#include "actors/broker/protocol/local_broker_handle.hpp"
#include "actors/broker/protocol/replication_handles.hpp"
#include "actors/broker/protocol/store_handles.hpp"
#include "actors/broker/replication/replica_settings.hpp"
#include "messages/connector.hpp"

namespace caf {
class actor_system;
class execution_unit;
} // namespace caf

namespace cafmq {

struct log_follower_parts {
  commit_log_handle commit_log;
  local_broker_handle host; ///< the front door: takes the metadata
  connector_handle connector;
  std::string address; ///< of this broker, as others reach it
  std::string copy_id;
  bool lacks_messages = false;         ///< what the disk has damaged is copied anew
  caf::execution_unit* home = nullptr; ///< where it runs; null: on the scheduler's workers
  bool is_replaced = false; ///< the store is an old copy, so a slave with more has newer metadata
  bool is_learner = false;  ///< it asks with `learner_request`
  std::int64_t generation = 0; ///< a log that is from an earlier one gives way to the master's
};

/// Starts the actor that copies log and metadata of another member, once `follow_member` names one.
/// Whoever sent that letter hears `follow_news`.
log_follower_handle spawn_log_follower(caf::actor_system& system, const replica_settings& config,
                                       log_follower_parts parts);

} // namespace cafmq
