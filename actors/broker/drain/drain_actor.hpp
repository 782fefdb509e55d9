#pragma once

#include <memory>

#include "actors/broker/protocol/local_broker_handle.hpp"
#include "actors/broker/protocol/metadata_store_handle.hpp"
#include "actors/broker/protocol/operation_messages.hpp"
#include "config/broker_config.hpp"
#include "messages/connector.hpp"

namespace caf {
class actor_system;
}

namespace cafmq {

class held_keys;
class store_view;

/// Light queues and deduplication keys are in no list, and light groups have no lag, so a drain
/// reads the stores.
struct drain_sources {
  metadata_store_handle metadata_store{};
  std::shared_ptr<const store_view> store{};
  std::shared_ptr<const held_keys> keys{};
};

/// Starts the actor that drains a master into `config.drain_to`. It keeps nothing on disk but
/// brokerPermission: after a restart or a failover another one finds what is left.
drain_handle spawn_drain(caf::actor_system& system, const broker_config& config,
                         local_broker_handle host, connector_handle connector,
                         drain_scope scope = drain_scope::everything, drain_sources sources = {});

} // namespace cafmq
