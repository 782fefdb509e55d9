#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "messages/figures.hpp"

namespace cafmq {

/// Answer: `broker_traffic`.
struct get_traffic {};
CAFMQ_INSPECT_EMPTY(get_traffic)

struct broker_traffic {
  std::vector<topic_traffic> topics;
  std::map<topic_name, std::int64_t> rolled_back{}; ///< transactions; it stays in the process
};
CAFMQ_INSPECT(broker_traffic, topics)

} // namespace cafmq
