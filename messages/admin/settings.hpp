#pragma once

#include <string>
#include <vector>

#include "messages/figures.hpp"

namespace cafmq {

/// Answer: `broker_settings`.
struct get_settings {};
CAFMQ_INSPECT_EMPTY(get_settings)

/// Each key of a broker and its store as `broker.listenPort=10911`, without secrets.
struct broker_settings {
  std::vector<std::string> lines;
};
CAFMQ_INSPECT(broker_settings, lines)

} // namespace cafmq
