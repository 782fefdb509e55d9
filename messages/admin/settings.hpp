#pragma once

#include <string>
#include <vector>

#include "messages/wire.hpp"

namespace cafmq {

/// Answer: `broker_settings`.
struct get_settings {};
CAFMQ_WIRE(get_settings)

/// Each key of a broker and its store as `broker.listenPort=10911`, without secrets.
struct broker_settings {
  std::vector<std::string> lines;
};
CAFMQ_WIRE(broker_settings)

} // namespace cafmq
