#pragma once

#include "actors/broker/store/store_directory.hpp"
#include "actors/support/ports.hpp"
#include "config/controller_config.hpp"
#include "messages/connector.hpp"

namespace caf {
class actor_system;
}

namespace cafmq {

struct controller_parts {
  store_directory& disk; ///< outlives the actor; nobody else uses it
  connector_handle connector;
  random_source random;
  wall_clock clock{};                  ///< null: epochs count from 1
  caf::execution_unit* home = nullptr; ///< where it runs in place of a thread of its own
};

/// Starts one of the controllers that decide together who is the master of a broker name.
///
/// It waits for its disk, so a real node gives it a home that allows that. When its disk fails it
/// ends with the error; started again, it goes on from what the disk has.
controller_handle spawn_controller(caf::actor_system& system, placement where,
                                   const controller_config& config, controller_parts parts);

} // namespace cafmq
