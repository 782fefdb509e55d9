#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "actors/broker/shared/replica_clocks.hpp"
#include "actors/support/ports.hpp"
#include "messages/connector.hpp"
#include "messages/message_carrier.hpp"

namespace caf {
class actor;
class actor_system;
} // namespace caf

namespace cafmq {

struct clock_check_parts {
  std::shared_ptr<replica_clocks> clocks;
  wall_clock machine_clock; ///< without the correction
  connector_handle connector;
  broker_name name;
  std::int64_t own_id = 0;
  std::map<std::int64_t, std::string> replicas{}; ///< their addresses in the broker's last life
};

struct begin_clock_check {
  broker_handle broker; ///< knows its master or its slaves
};

/// Starts the actor that reads the clocks of the other replicas into `clocks`, and logs when they
/// contradict this machine's. It uses their status, which brokers of all releases give.
caf::actor spawn_clock_check(caf::actor_system& system, clock_check_parts parts);

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::begin_clock_check)
