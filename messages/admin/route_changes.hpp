#pragma once

#include <cstdint>
#include <string>

#include "messages/name_server.hpp"

namespace cafmq {

/// A broker that stops cleanly leaves the routes before its clients notice a broken connection.
struct unregister_broker {
  cluster_name cluster;
  broker_name broker;
  std::int64_t broker_id = 0;
  std::string address;
};
CAFMQ_INSPECT(unregister_broker, cluster, broker, broker_id, address)

/// An operator keeps producers away from a broker, or lets them come again: its topics cannot be
/// written, by what this name server says, until it is registered anew. Answer: `writers_admitted`.
struct admit_writers {
  broker_name broker;
  bool may_write = true;
};
CAFMQ_INSPECT(admit_writers, broker, may_write)

struct writers_admitted {
  std::int32_t topics = 0; ///< that the broker has
};
CAFMQ_INSPECT(writers_admitted, topics)

} // namespace cafmq
