#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "messages/operations.hpp"
#include "messages/wire.hpp"

namespace cafmq {

/// Response: `controller_set`, as this controller knows it.
struct get_controller_set {};
CAFMQ_WIRE(get_controller_set)

struct controller_set {
  std::int64_t generation = 0;            ///< counts the changes
  std::vector<controller_member> members; ///< none: this controller waits to be added
  std::int64_t id = 0;                    ///< of the controller that responds
  std::uint64_t nonce = 0;                ///< of one that waits: it names this run of its process
};
CAFMQ_WIRE(controller_set)

/// To the leading controller: these are to be all controllers. Response: `controller_set`, when the
/// present ones have agreed. Errors: is_slave, invalid_parameter.
struct change_controllers {
  std::int64_t generation = 0; ///< that the change counts on
  std::vector<std::string> addresses;
};
CAFMQ_WIRE(change_controllers)

/// To the leading controller: this broker name is retired. Response: `reign`, its last one. Errors:
/// is_slave, broker_not_exist; invalid_parameter, while a replica runs.
struct forget_reign {
  broker_name broker;
  std::string address{}; ///< only this stopped replica is retired; empty: all stopped ones
};
CAFMQ_WIRE(forget_reign)

} // namespace cafmq
