#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "messages/figures.hpp"
#include "messages/wire.hpp"

namespace cafmq {

/// Answer: `broker_traffic`.
struct get_traffic {};
CAFMQ_WIRE(get_traffic)

struct broker_traffic {
  std::vector<topic_traffic> topics;
  std::map<topic_name, std::int64_t> rolled_back{}; ///< transactions
  // Messages that were not stored again, by `repeat_kind`.
  std::map<topic_name, std::int64_t> retries{};
  std::map<topic_name, std::int64_t> repeated_keys{};
};
CAFMQ_WIRE(broker_traffic)

} // namespace cafmq
