#pragma once

#include <cstdint>

#include "messages/controlling.hpp"

namespace cafmq {

/// A tool: this member is to be the master. Answer: `reign`, the new one. Errors: is_slave,
/// broker_not_exist, invalid_parameter (it is not in sync), request_timeout.
struct promote_member {
  broker_name broker;
  std::int64_t member = 0;
};
CAFMQ_INSPECT(promote_member, broker, member)

/// As `promote_member`, from a tool that is about to restart the master. The successor is not an
/// operator's choice, so the controllers may move the master again to spread the masters.
struct switch_master {
  broker_name broker;
  std::int64_t successor = 0;
};
CAFMQ_INSPECT(switch_master, broker, successor)

/// A tool: this replica is to be the master although it may lack messages, and the others set aside
/// what it lacks. To the leading controller; without controllers, to the master that waits for its
/// slaves. Response: `reign`. Errors: is_slave, broker_not_exist, invalid_parameter.
struct force_master {
  broker_name broker;
  std::int64_t member = 0;
};
CAFMQ_INSPECT(force_master, broker, member)

} // namespace cafmq
