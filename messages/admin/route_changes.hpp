#pragma once

#include <cstdint>
#include <string>

#include "messages/ids.hpp"
#include "messages/wire.hpp"

namespace cafmq {

/// A broker that stops cleanly leaves the routes before its clients notice a broken connection.
struct unregister_broker {
  cluster_name cluster;
  broker_name broker;
  std::int64_t broker_id = 0;
  std::string address;
};
CAFMQ_WIRE(unregister_broker)

/// An operator keeps producers away from a broker, or lets them come again: its topics cannot be
/// written, by what this name server says, until it is registered anew. Answer: `writers_admitted`.
struct admit_writers {
  broker_name broker;
  bool may_write = true;
};
CAFMQ_WIRE(admit_writers)

struct writers_admitted {
  std::int32_t topics = 0; ///< that the broker has
};
CAFMQ_WIRE(writers_admitted)

} // namespace cafmq
