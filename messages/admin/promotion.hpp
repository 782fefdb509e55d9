#pragma once

#include <cstdint>

#include "messages/ids.hpp"
#include "messages/wire.hpp"

namespace cafmq {

/// A tool: this member is to be the master. Answer: `reign`, the new one. Errors: is_slave,
/// broker_not_exist, invalid_parameter (it is not in sync), request_timeout.
struct promote_member {
  broker_name broker;
  std::int64_t member = 0;
  /// False: a tool is about to restart the master. The successor is not an operator's choice then,
  /// so the controllers may move the master again to spread the masters.
  bool pins = true;
};
CAFMQ_WIRE(promote_member)

/// A tool: this replica is to be the master although it may lack messages, and the others set aside
/// what it lacks. To the leading controller; without controllers, to the master that waits for its
/// slaves. Response: `reign`. Errors: is_slave, broker_not_exist, invalid_parameter.
struct force_master {
  broker_name broker;
  std::int64_t member = 0;
};
CAFMQ_WIRE(force_master)

} // namespace cafmq
