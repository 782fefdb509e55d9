#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "messages/controlling.hpp"
#include "messages/wire.hpp"

namespace cafmq {

/// Answer: `controller_status`.
struct get_controller_status {};
CAFMQ_WIRE(get_controller_status)

/// A replica in the controllers' log, whether it runs or not.
struct recorded_replica {
  broker_name broker;
  std::int64_t id = 0;
  std::string address;
};
CAFMQ_WIRE(recorded_replica)

struct controller_status {
  std::int64_t id = 0;
  std::int64_t leader = 0; ///< 0: none is known
  std::int64_t term = 0;
  std::vector<cafmq::reign> reigns;  ///< sorted by broker name
  std::vector<std::string> problems; ///< what needs an operator, one sentence each
  // The settings that can weaken SEND_OK, as in `controller_config`.
  bool elects_unclean = false;
  std::int32_t initial_replicas = 0;
  bool is_in_memory = false;
  std::vector<recorded_replica> replicas{}; ///< sorted by broker name and id
};
CAFMQ_WIRE(controller_status)

} // namespace cafmq
