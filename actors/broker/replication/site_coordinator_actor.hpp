#pragma once

#include <memory>

#include "actors/broker/replication/duty_keeper_actor.hpp"
#include "actors/broker/store/store_view.hpp"
#include "messages/handles/users.hpp"

namespace cafmq {

struct site_coordinator_parts {
  duty_keeper_parts duty;            ///< with `counters`
  connector_handle master_connector; ///< to the other site, or to the own one if there is no other
  access_keeper_handle access;       ///< null: the broker has no users
  std::shared_ptr<const store_view> view;
  wall_clock clock;
};

/// Starts the role coordinator of a learner, or of a replica of a cluster with two sites. While its
/// site is active, it leaves the broker's role to the one with controllers (decision 0042).
duty_keeper_handle spawn_site_coordinator(caf::actor_system& system, const broker_config& config,
                                          site_coordinator_parts parts);

} // namespace cafmq
