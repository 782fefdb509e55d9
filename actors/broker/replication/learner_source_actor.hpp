#pragma once

#include <memory>

#include "actors/broker/protocol/metadata_store_handle.hpp"
#include "actors/broker/protocol/store_handles.hpp"
#include "actors/broker/replication/replica_settings.hpp"
#include "actors/broker/shared/load.hpp"
#include "actors/broker/store/store_view.hpp"
#include "messages/handles/broker.hpp"
#include "messages/handles/users.hpp"
#include "messages/sites.hpp"

namespace caf {
class actor_system;
}

namespace cafmq {

struct learner_source_parts {
  std::shared_ptr<const store_view> view;
  cold_reader_handle cold_reader;
  metadata_store_handle metadata_store;
  access_keeper_handle access; ///< null: the broker has no users
  std::shared_ptr<const broker_counters> counters;
};

/// Starts the actor that lets learners copy a master's confirmed records and its users. It only
/// reads, and nothing else in the broker knows of the learners, so none can delay a send.
typed_handle<learner_response(learner_request)> spawn_learner_source(caf::actor_system& system,
                                                                     const replica_settings& config,
                                                                     learner_source_parts parts);

} // namespace cafmq
